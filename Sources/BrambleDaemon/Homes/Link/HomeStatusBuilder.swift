internal import ClusterState
internal import ControlAPI
internal import Homes
internal import NodeCore
internal import Settings

/// Builds the status of the homes from the settings and the shared records, so it is the same on every node.
struct HomeStatusBuilder {
    private let stored: StoredHomes
    private let node: NodeSnapshot
    private let time: UInt64

    /// A home that is unreachable for this many seconds gets a warning.
    private static let warningDelay: UInt64 = 60

    /// `time` is in seconds since 1970; 0 if the clock isn't set.
    init(_ stored: StoredHomes, _ node: NodeSnapshot, time: UInt64) {
        (self.stored, self.node, self.time) = (stored, node, time)
    }

    var report: HomesReport { HomesReport(homes: homes, invited: stored.openInvitations.map(\.name).sorted()) }

    /// Adds the homes and their warnings to a status report.
    static func addHomes(of node: NodeSnapshot, to report: inout StatusReport) {
        let homes = HomeStatusBuilder(StoredHomes(node.settings.values), node, time: SettingsProposal.now).homes
        guard !homes.isEmpty else { return }
        report.homes = homes
        report.warnings += homes.filter { !$0.reachable && $0.sinceSeconds ?? .max >= warningDelay }.map { home in
            "The home \(home.name) can't be reached, so changes don't get there. \(home.problem.map { $0 + " " } ?? "")"
                + "This home serves on, and they catch up when the link is back."
        }
    }

    private var homes: [HomeStatus] {
        guard let linked = stored.linked else { return [] }
        return (linked.own.isRemoved ? [linked.own] : linked.list.active).map { home in
            let (isSelf, link) = (home.id == linked.own.id, node.records[.link(to: home.id)])
            var status = HomeStatus(
                name: home.name, id: "\(home.id)", isSelf: isSelf, reachable: isSelf || link?.isReachable == true,
                followsOnly: home.followsOnly, addresses: home.addresses.map(\.description))
            status.release = home.isRemoved ? nil : node.records[.release(of: home.id)]?.label
            if isSelf {
                status.removed = home.isRemoved ? true : nil
                status.worker = stored.linkID == nil ? nil : node.workerStatus.worker.flatMap { node.memberNames[$0] }
            } else if let link {
                status.since = link.since == 0 ? nil : link.since
                status.sinceSeconds = time == 0 ? nil : status.since.map { time - min($0, time) }
                status.problem = link.problem.isEmpty ? nil : link.problem
            } else {
                // The worker hasn't tried yet.
                status.sinceSeconds = 0
            }
            return status
        }
    }
}
