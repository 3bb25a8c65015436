internal import Alerting
internal import ControlAPI
internal import Settings
internal import WebServer

extension ClusterOverview {
    /// Summarizes a status report for `/.bramble/`.
    init(_ report: StatusReport) {
        self.init(warnings: report.problemList.map(\.text))
        isWell = report.problemList.allSatisfy { $0.severity == .advice }
        let members = report.cluster.members.sorted { ($0.name, $0.id) < ($1.name, $1.id) }
        nodes = members.map { Self.item($0, floating: report.floating) }
        apps = (report.apps ?? []).map(Self.item)
        let serving = members.count { $0.state == .alive && $0.isServing && !$0.isDraining }
        summary = "\(serving) of \(HumanFormat.count(members.count, "node")) \(serving == 1 ? "is" : "are") serving."
    }

    private static func item(_ member: MemberStatus, floating: [FloatingStatus]) -> Item {
        let held = floating.filter { $0.holderID == member.id }.map(\.address)
        let (state, condition): (String, Condition) =
            switch member.state {
            case .dead: ("gone", .bad)
            case .left: ("stopped", .warning)
            case .suspect: ("not answering", .warning)
            case .alive where member.isDraining: ("out of service", .warning)
            case .alive where !member.isServing: ("not serving", .bad)
            case .alive: (held.isEmpty ? "serving" : "leader", .good)
            }
        let since = HumanFormat.duration(seconds: member.sinceSeconds)
        let details = [
            member.host.isEmpty ? nil : member.host, held.isEmpty ? nil : "Has \(HumanFormat.list(held))",
            member.state == .alive ? member.releaseNumber.map { "Release \($0)" } : "For \(since)",
        ]
        return Item(name: member.name, state: state, condition: condition, details: details.compactMap { $0 })
    }

    private static func item(_ app: AppStatus) -> Item {
        let own = app.upstreams.filter { !$0.node.isEmpty }
        let upCount = own.count { $0.state == .up }
        let problems = own.filter { $0.state != .up }.map { "\($0.name): \($0.problem ?? $0.state.rawValue)" }
        return Item(
            name: app.name, state: upCount == 0 ? "down" : "\(upCount) of \(own.count) up",
            condition: upCount == 0 ? .bad : problems.isEmpty ? .good : .warning,
            details: [app.routes.joined(separator: ", ")] + problems)
    }
}
