internal import Alerting
internal import ClusterState
internal import FeatureKit
internal import HomeLink
internal import HomeRecords
internal import Homes
internal import JobCoordination
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Wire

/// Decides whether this home runs the jobs of the scope `allHomes`, and exchanges their states with the linked homes.
///
/// Only the worker has links, so with several full homes these jobs wait while the worker has an older version.
final class WorkingHomeJob: LinkUser {
    private let context: any FeatureContext
    private let links: HomeLinks
    /// The last message of each full home whose link is up.
    private let peers = LatestValue([HomeID: JobsMessage]())

    init(_ context: any FeatureContext) { (self.context, links) = (context, context.linkHost.homeLinks) }

    func run() async {
        await links.hasWorkForAll.run(forEach: { $0 ? true : nil }) { [self] _ in
            await links.stored.run(forEach: { Self.needsElection($0.linked) }) { [self] needsElection in
                links.mayWorkForAll.publish(!needsElection)
                guard needsElection else { return }
                await context.changes.whileWorker(\.isWorker) { [self] in await elect() }
            }
            links.mayWorkForAll.publish(false)
        }
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        let status = context.changes.worker
        guard links.hasWorkForAll.value, Self.needsElection(links.linked), status.worker != status.jobWorker,
            let name = status.worker.flatMap({ view.node?.memberNames[$0] })
        else { return [] }
        let message =
            "This home runs no sources or mirrors, because \(TerminalText.escape(name)) keeps its links and has an "
            + "older version. A linked home with this version runs them. Update Bramble on all nodes."
        return [Condition(.oldVersion, message: message)]
    }

    private static func needsElection(_ homes: LinkedHomes?) -> Bool {
        homes.map { $0.isFollowing || $0.others.contains { !$0.followsOnly } } ?? false
    }

    /// The keys of the states that all homes share.
    private var sharedKeys: [String] {
        let configuration = context.node.view.configuration
        return context.jobs.filter { $0.scope == .allHomes }.flatMap { $0.stateKeys(in: configuration) }
    }

    /// Calls `step` now, and after each change of the records, the settings, the peers or `ticks`.
    private func onChanges(ticks: LatestValue<Bool> = LatestValue(false), _ step: () async -> Void) async {
        let (changes, wake) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        await withDiscardingTaskGroup { [context, peers] group in
            group.addTask { await context.changes.observeRecords { _ in wake.yield() } }
            group.addTask { for await _ in context.settings.commits.values() { wake.yield() } }
            group.addTask { for await _ in peers.values() { wake.yield() } }
            group.addTask {
                await ticks.run(forEach: { $0 ? true : nil }) { _ in
                    while await sleepUnlessCancelled(.seconds(1)) { wake.yield() }
                }
            }
            for await _ in changes { await step() }
        }
    }

    private func elect() async {
        var (election, chosen) = (HomeElection(), HomeID?.none)
        let isWaiting = LatestValue(false)
        await onChanges(ticks: isWaiting) {
            guard let homes = links.linked else { return }
            let messages = peers.value
            // Before any work starts, so that it knows what the other homes have done.
            await merge(Array(messages.values))
            let home = election.choose(
                among: homes.list.active.filter { !$0.followsOnly }.map(\.id), own: homes.own.id,
                available: Set(messages.keys).union(messages.values.flatMap(\.linkedHomes)), at: MonotonicClock.now())
            isWaiting.publish(election.isWaiting)
            links.mayWorkForAll.publish(home == homes.own.id)
            guard let home, home != chosen else { return }
            chosen = home
            context.logger.notice("the home \"\(homes.list[home]?.name ?? "")\" runs the sources and mirrors")
            guard context.node.records[WorkingHome.key]?.home != home else { return }
            context.changes.post { $0.write(WorkingHome(home), to: WorkingHome.key) }
        }
        links.mayWorkForAll.publish(false)
    }

    /// Stores the states that are newer than this home's.
    private func merge(_ messages: [JobsMessage]) async {
        let offered = sharedKeys.compactMap { key in
            messages.compactMap { $0.states[key] }.max().map { (key: RecordKey<JobState>(key), state: $0) }
        }
        let newer: @Sendable (SharedRecords) -> [(key: RecordKey<JobState>, state: JobState)] = { records in
            offered.filter { entry in records[entry.key].map { $0 < entry.state } ?? true }
        }
        guard !newer(context.node.records).isEmpty else { return }
        await context.node.update(
            { replica in for (key, state) in newer(replica.records) { replica.write(state, to: key) } },
            until: { newer($0).isEmpty })
    }

    /// Exchanges messages on one link, until it ends.
    func run(_ session: any LinkSession, with home: Home) async {
        defer { peers.update { $0[home.id] = nil } }
        await withDiscardingTaskGroup { group in
            if home.getsCredentials { group.addTask { await self.sendMessages(on: session) } }
            while let bytes = try? await session.receive(on: .jobs) {
                guard !home.followsOnly, let message = try? JobsMessage(decoding: bytes) else { continue }
                peers.update { $0[home.id] = message }
            }
            group.cancelAll()
        }
    }

    private func sendMessages(on session: any LinkSession) async {
        var sent: JobsMessage?
        await onChanges {
            let records = context.node.records
            var states: [String: JobState] = [:]
            for key in sharedKeys { states[key] = records[RecordKey<JobState>(key)] }
            let message = JobsMessage(linkedHomes: Set(peers.value.keys), states: states)
            guard message != sent else { return }
            sent = message
            try? await session.send(message.encoded, on: .jobs)
        }
    }
}
