internal import ClusterState
internal import FeatureKit
internal import HomeLink
internal import HomeRecords
internal import Homes
internal import Logging
internal import Membership
internal import NodeCore
internal import Publishing
internal import Settings

/// Sends this home's state to the other homes, and shows theirs to the other nodes.
struct SyncReporter {
    private let peers: SyncPeers
    private let server: ObjectServer
    private let stores: SyncStores
    private let logger: Logger
    private var loggedProblems: [String] = []

    init(peers: SyncPeers, server: ObjectServer, stores: SyncStores, logger: Logger) {
        (self.peers, self.server, self.stores, self.logger) = (peers, server, stores, logger)
    }

    /// Reports one step of the `SyncWorker`. `failures` has the messages about updates that it couldn't store.
    mutating func report(
        _ local: SyncStores.Snapshot, plans: [(home: Home, plan: SyncPlan)], failures: [String],
        connected: [HomeID: SyncPeers.Peer], homes: LinkedHomes
    ) {
        // A joining home must not conclude that this one has no site.
        let entries = local.unpublishedSite == nil && !local.hasLostState ? local.replica.sharedEntries : nil
        let listed = local.site.report.allReleases.filter { !$0.isDraft && !AppSite.unshared.contains($0.site) }
        let shared = entries.map { $0.values.compactMap(\.value?.release) + listed } ?? []
        server.share(Set(shared.map(\.edition.release)))
        let release = local.replica.isJoining ? "" : local.site.served.map { "\($0)" } ?? ""
        var failures = failures
        if SharedCredentials.hasReceivedUnsharedTunnel(local.settings, own: homes.own.id) {
            failures.append(SyncMessages.unsharedTunnel)
        }
        var problems = SyncMessages.problems(failures: failures, plans: plans, local: local)
        let summary = failures.isEmpty && local.rejectedPrograms.isEmpty ? "" : problems.first ?? ""
        var outgoing = SyncState(entries: entries, release: release, problem: summary)
        outgoing.linkedReleases = connected.mapValues(\.state.release)
        let members = stores.context.node.view.node?.members ?? []
        outgoing.keepsPagesClosed = members.allSatisfy { !$0.state.isPresent || $0.info.keepsPagesClosed }
        peers.outgoing.publish(outgoing)
        let older = OlderHomes(
            among: homes.others.map(\.id), states: connected.mapValues(\.state),
            previous: local.site.records[OlderHomes.key])
        stores.write(older, to: OlderHomes.key, in: local)

        show(release, of: homes.own.id, in: local)
        for other in homes.others {
            if let state = connected[other.id]?.state {
                show(state.release, of: other.id, in: local)
                if !state.problem.isEmpty { problems.append(SyncMessages.problem(state.problem, of: other)) }
                continue
            }
            let relay = plans.first { connected[$0.home.id]?.state.linkedReleases[other.id] != nil }?.home.id
            if let relay, let relayed = connected[relay]?.state.linkedReleases[other.id] {
                show(relayed, of: other.id, relay: relay, in: local)
            } else if let last = local.site.records[.release(of: other.id)], last.relay != nil {
                stores.write(
                    last.label.isEmpty ? nil : HomeRelease(label: last.label), to: .release(of: other.id), in: local)
            }
        }
        let unreadable = homes.others.filter { peers.connected.value[$0.id]?.isUnreadable == true }
        problems += unreadable.map(SyncMessages.unreadableState)
        let isAdvice = summary.isEmpty && unreadable.isEmpty && connected.values.allSatisfy(\.state.problem.isEmpty)
        stores.write(
            problems.isEmpty ? nil : SyncProblems(problems, isAdvice: isAdvice), to: SyncProblems.key, in: local)
        for problem in problems where !loggedProblems.contains(problem) { logger.warning("\(problem)") }
        loggedProblems = problems
    }

    /// Shows a home's release to the other nodes.
    private func show(_ release: String, of home: HomeID, relay: HomeID? = nil, in local: SyncStores.Snapshot) {
        let label = TerminalText.escape(String(release.unicodeScalars.prefix(SyncMessages.maxLabelLength)))
        let record = label.isEmpty && relay == nil ? nil : HomeRelease(label: label, relay: relay)
        stores.write(record, to: .release(of: home), in: local)
    }
}
