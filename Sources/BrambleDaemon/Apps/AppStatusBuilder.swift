internal import Balancing
internal import ControlAPI
internal import Membership
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import WebServer
internal import Wire

/// What is known of the apps: how this node stands with them, and what they did for the visitors of all.
struct AppFacts: Sendable {
    var standings: [Apps.Standing] = []
    var totals: [CopyKey: AppStatistics.Total] = [:]
    /// The programs that nodes run.
    var programs: [NodeID: [ProgramReport]] = [:]
}

/// What people are told of the apps.
enum AppReporting {
    /// Nil if there are none.
    static func status(_ apps: AppFacts, of node: NodeSnapshot, at now: Instant) -> [AppStatus]? {
        let names = node.names
        guard !apps.standings.isEmpty else { return nil }
        return apps.standings.map { standing in
            let route = standing.route
            let copies = standing.copies(in: node).map { known in
                let copy = known.copy
                var status = AppStatus.Copy(
                    node: "\(copy.node)", name: names[copy.node] ?? copy.node.short,
                    state: copy.problem != nil ? .down : copy.isResting ? .draining : .up,
                    sinceSeconds: copy.since.elapsed(to: now), problem: copy.problem?.text(at: route.port))
                (status.requests, status.failures) = (known.numbers[.requests], known.numbers[.failures])
                if copy.problem == .absent { status.absent = true }
                let program = apps.programs[copy.node]?.first { $0.app == route.name }
                status.release = digits(program?.release)
                status.refusedRelease = digits(program?.refused)
                status.add(apps.totals[CopyKey(app: route.name, node: copy.node)])
                return status
            }
            let backups = standing.backups.enumerated().map { index, known in
                var status = AppStatus.Copy(
                    node: "", name: "\(known.origin)", state: known.problem == nil ? .backup : .down, sinceSeconds: 0,
                    problem: known.problem?.text(at: known.origin.port))
                (status.requests, status.failures) = (known.numbers[.requests], known.numbers[.failures])
                status.add(apps.totals[.backup(index, of: route.name)])
                return status
            }
            let line = apps.totals[.line(of: route.name)]
            var status = AppStatus(
                name: route.name,
                places: [route.path].compactMap { $0 } + route.hosts.sorted() + route.routes.map(\.description),
                port: route.port,
                copies: copies.sorted { NameOrder.isBefore($0.name, $1.name) } + backups, waiting: line?.underWay ?? 0)
            (status.now, status.hour) = AppNumbers.periods(of: apps.totals[.whole(route.name)])
            status.hour?.mostWaiting = line?.mostUnderWay
            status.limit = route.limit < .max ? route.limit : nil
            let host = AppSite.host(of: route.name)
            status.release = node.site.hosts.first { $0.site == host }?.current.flatMap {
                digits($0.edition.release.prefix)
            }
            if let host, status.release != nil { status.releases = SiteReporting.releases(node, of: host) }
            let known = Set(standing.copies(in: node).map(\.copy.node))
            // Right after a start, nobody has said anything yet.
            let isSettled = node.startedAt.elapsed(to: now) > 10
            let missing = node.members.filter { $0.state == .alive && !known.contains($0.id) }.map(\.info.name)
            status.missing = missing.isEmpty || !isSettled ? nil : missing.sorted(by: NameOrder.isBefore)
            return status
        }
    }

    /// Nil for none.
    private static func digits(_ prefix: UInt64?) -> String? {
        guard let prefix, prefix != 0 else { return nil }
        let digits = String(prefix, radix: 16)
        return String((String(repeating: "0", count: 16 - digits.count) + digits).prefix(8))
    }

    /// Nodes that would show the site in place of the app.
    private static func gap(_ app: AppStatus) -> String? {
        guard let missing = app.missing else { return nil }
        return
            "The settings of \(PlainNumbers.list(missing.map { VisibleText.of($0) })) have no app called \(app.name). Visitors who get to "
            + "such a node can't open the app. Add the same [[app]] there."
    }

    /// Nodes on which the program doesn't run that all others have.
    private static func refusal(_ app: AppStatus) -> String? {
        let nodes = app.copies.filter { $0.refusedRelease != nil && $0.refusedRelease == app.release }.map(\.name)
        guard !nodes.isEmpty, let release = app.release else { return nil }
        return
            "Release \(release) of the app \(app.name) doesn't answer on \(PlainNumbers.list(nodes)), so it doesn't run there. "
            + "`journalctl -u bramble-app@\(app.name)` on that node shows what it said."
    }

    /// Apps that nobody can open now.
    static func warnings(_ apps: [AppStatus]) -> [String] {
        apps.compactMap(refusal) + apps.compactMap(gap)
            + apps.compactMap { app in
                let copies = app.copies.filter { $0.state != .backup }
                guard !copies.isEmpty, copies.allSatisfy({ $0.state == .down }) else { return nil }
                let reason = app.copies.first { $0.absent == nil }?.problem ?? ""
                let backup = app.copies.first { $0.state == .backup }?.name
                let rest = backup.map { " Until one can, visitors get the answers of \($0)." } ?? ""
                return "No node can answer for the app \(app.name): \(reason).\(rest)"
            }
    }
}

extension AppStatus.Copy {
    fileprivate mutating func add(_ total: AppStatistics.Total?) {
        underWay = total?.underWay ?? 0
        (now, hour) = AppNumbers.periods(of: total)
    }
}

extension AppNumbers {
    fileprivate static func periods(of total: AppStatistics.Total?) -> (now: AppNumbers?, hour: AppNumbers?) {
        let total = total ?? AppStatistics.Total()
        var (now, hour) = (AppNumbers(total.recent), AppNumbers(total.hour))
        (now.perSecond, hour.mostPerSecond, hour.mostUnderWay) = (total.rate, total.highestRate, total.mostUnderWay)
        return (now, hour)
    }

    private init(_ numbers: CopyNumbers) {
        func average(_ time: CopyNumbers.Count, _ count: CopyNumbers.Count) -> Double? {
            numbers[count] > 0 ? Double(numbers[time] / numbers[count]) / 1000 : nil
        }
        func within(_ share: Double) -> Double? {
            numbers.latencies.microseconds(within: share).map { Double($0) / 1000 }
        }
        self.init()
        requests = numbers[.requests]
        failures = numbers[.failures]
        repeated = numbers[.repeats]
        abandoned = numbers[.abandoned]
        upgrades = numbers[.upgrades]
        successes = numbers[.successes]
        redirects = numbers[.redirects]
        clientErrors = numbers[.clientErrors]
        errors = numbers[.errors]
        receivedBytes = numbers[.received]
        sentBytes = numbers[.sent]
        connections = numbers[.connections]
        failedConnections = numbers[.failedConnections]
        queued = numbers[.queued]
        turnedAway = numbers[.turnedAway]
        denied = numbers[.denied]
        checks = numbers[.checks]
        failedChecks = numbers[.failedChecks]
        outages = numbers[.outages]
        downSeconds = numbers[.downTime] / 1_000_000
        (medianMilliseconds, p95Milliseconds, p99Milliseconds) = (within(0.5), within(0.95), within(0.99))
        (queueMilliseconds, connectMilliseconds) = (average(.queueTime, .queued), average(.connectTime, .connections))
        (totalMilliseconds, checkMilliseconds) = (average(.totalTime, .finished), average(.checkTime, .checks))
    }
}

extension Apps.Standing {
    /// The copies that people are told of: not those of a node that was forgotten, or that has come back without the app.
    func copies(in node: NodeSnapshot) -> [Apps.CopyStanding] {
        copies.filter { known in
            known.copy.problem != .absent
                || node.members.contains { $0.id == known.copy.node && $0.state != .alive && !$0.info.isForgotten }
        }
    }
}
