internal import Alerting
internal import ClusterState
internal import ControlAPI
internal import Deploying
internal import FeatureKit
internal import HomeLink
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
final class JobHomes: Job {
    /// Whether this node may work for all homes. It must also be its home's job worker.
    let mayWork = LatestValue(false)
    private let context: JobContext
    private let isNeeded = LatestValue(false)
    /// The last message of each full home whose link is up.
    private let peers = LatestValue([HomeID: JobsMessage]())

    private var daemonState: DaemonState { context.daemonState }

    init(_ context: JobContext) {
        self.context = context
        let forwarder = JobForwarder(daemonState: context.daemonState)
        context.daemonState.homeLinks.onRequest(.job) { await forwarder.respond(to: $1) }
        context.daemonState.homeLinks.onSession { [self] in await exchange(on: $1, with: $0) }
    }

    /// Tells whether any job of the scope `allHomes` is enabled.
    func setNeeded(_ isNeeded: Bool) { self.isNeeded.publish(isNeeded) }

    func run() async {
        await isNeeded.run(forEach: { $0 ? true : nil }) { [self] _ in
            await daemonState.homeLinks.stored.run(forEach: { Self.needsElection($0.linked) }) { [self] needsElection in
                mayWork.publish(!needsElection)
                guard needsElection else { return }
                let role = WorkerRole(daemonState: daemonState, mailbox: context.mailbox)
                await role.whileWorker { [self] in await elect() }
            }
            mayWork.publish(false)
        }
    }

    func conditions(_ snapshot: NodeView, at now: Instant) -> [Condition] {
        let status = daemonState.worker.value
        guard isNeeded.value, Self.needsElection(daemonState.homeLinks.homes), status.worker != status.jobWorker,
            let name = status.worker.flatMap({ snapshot.node?.memberNames[$0] })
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
        let snapshot = daemonState.snapshot
        return snapshot.jobs.filter { $0.scope == .allHomes }.flatMap { $0.stateKeys(in: snapshot.configuration) }
    }

    /// Calls `step` now, and after each change of the records, the settings, the peers or `ticks`.
    private func onChanges(ticks: LatestValue<Bool> = LatestValue(false), _ step: () async -> Void) async {
        let (changes, wake) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        await withDiscardingTaskGroup { [daemonState, peers] group in
            group.addTask { await daemonState.recordFeed.observe { _ in wake.yield() } }
            group.addTask { for await _ in daemonState.settingsCommits.values() { wake.yield() } }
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
            guard let homes = daemonState.homeLinks.homes else { return }
            let messages = peers.value
            // Before any work starts, so that it knows what the other homes have done.
            await merge(Array(messages.values))
            let home = election.choose(
                among: homes.list.active.filter { !$0.followsOnly }.map(\.id), own: homes.own.id,
                available: Set(messages.keys).union(messages.values.flatMap(\.linkedHomes)), at: MonotonicClock.now())
            isWaiting.publish(election.isWaiting)
            mayWork.publish(home == homes.own.id)
            guard let home, home != chosen else { return }
            chosen = home
            context.logger.notice("the home \"\(homes.list[home]?.name ?? "")\" runs the sources and mirrors")
            guard context.records.records[WorkingHome.key]?.home != home else { return }
            context.mailbox.post(.updateRecords { $0.write(WorkingHome(home), to: WorkingHome.key) })
        }
        mayWork.publish(false)
    }

    /// Stores the states that are newer than this home's.
    private func merge(_ messages: [JobsMessage]) async {
        let offered = sharedKeys.compactMap { key in
            messages.compactMap { $0.states[key] }.max().map { (key: RecordKey<JobState>(key), state: $0) }
        }
        let newer: @Sendable (SharedRecords) -> [(key: RecordKey<JobState>, state: JobState)] = { records in
            offered.filter { entry in records[entry.key].map { $0 < entry.state } ?? true }
        }
        guard !newer(context.records.records).isEmpty else { return }
        await context.records.update(
            { replica in for (key, state) in newer(replica.records) { replica.write(state, to: key) } },
            until: { newer($0).isEmpty })
    }

    /// Exchanges messages on one link, until it ends.
    private func exchange(on session: any LinkSession, with home: Home) async {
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
            let records = context.records.records
            var states: [String: JobState] = [:]
            for key in sharedKeys { states[key] = records[RecordKey<JobState>(key)] }
            let message = JobsMessage(linkedHomes: Set(peers.value.keys), states: states)
            guard message != sent else { return }
            sent = message
            try? await session.send(message.encoded, on: .jobs)
        }
    }
}
