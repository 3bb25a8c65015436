internal import Backups
internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import JobCoordination
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// The worker's part of the nightly backup: decides when one is due, has a node make it, and records the result.
struct NightlyScheduler {
    private let context: any FeatureContext
    private let startedAt = ContinuousClock.now
    /// This copy decides, so that a state that can't be stored doesn't cause one backup after another.
    private var state: NightlyState
    /// When the last good backup began, if this scheduler has started it.
    private var lastGoodStart: ContinuousClock.Instant?
    /// The end of the backoff, which only holds for these settings.
    private var retry: (at: ContinuousClock.Instant, settings: BackupSettings)?

    private static let pollInterval = Duration.seconds(1)
    /// How often to look for a stick or a folder that no node has.
    private static let searchInterval = Duration.seconds(60)
    /// How many polls in a row the node that makes the backup may miss.
    private static let maxMissedPolls = 10

    init(_ context: any FeatureContext) {
        (self.context, state) = (context, NightlyState(context.node.state(NightlyState.key)))
    }

    /// Runs until the task is cancelled.
    mutating func run() async {
        // A node that is often restarted must neither skip the backoff nor wait through all of it each time.
        delayRetry(by: min(NightlySchedule.backoff(afterFailures: state.failures), .seconds(900)))
        repeat {
            let stored = NightlyState(context.node.state(NightlyState.key))
            if stored.attempts > state.attempts { (state, lastGoodStart) = (stored, nil) }
            if stored.attempts < state.attempts { await save() }
            if let run = state.running { await follow(run, startedAt: nil) } else { await startIfDue() }
        } while await sleepUnlessCancelled(Self.pollInterval)
    }

    private mutating func startIfDue() async {
        let snapshot = context.node.view
        let settings = snapshot.configuration.backup
        guard let node = snapshot.node, node.hasCurrentSettings, let place = settings.place else { return }
        let stored = StoredRecoveryKey(node.settings.values)
        guard let key = stored.key, stored.isSaved else { return }
        let target = NightlyState.target(of: settings, key: key)
        let requested = NightlyState.requestedAttempt(context.node.state(NightlyState.requestKey))
        let isRequested = requested > state.attempts
        guard isRequested || isDue(settings, target: target) else { return }

        let attempt = max(state.attempts &+ 1, requested)
        let (start, localTime) = (ContinuousClock.now, WallClock.localSeconds)
        do throws(BackupError) {
            let member = try await NightlyCatalog(context: context).chooseNode(for: place, key: key)
            let run = NightlyState.Run(
                id: try await begin(on: member, at: place), node: "\(member.id)", nodeName: member.info.name,
                target: target, localTime: localTime, attempt: attempt)
            state.running = run
            await save()
            await follow(run, startedAt: start)
        } catch {
            // Looking costs little, and finding the same again writes nothing.
            if isRequested || StateText.shorten(error.description) != state.problem {
                await fail(attempt: attempt, error.description)
            }
            retry = (.now + Self.searchInterval, settings)
        }
    }

    private func isDue(_ settings: BackupSettings, target: UInt32) -> Bool {
        let now = ContinuousClock.now
        guard state.problem == nil else { return retry.map { $0.at <= now || $0.settings != settings } ?? true }
        let last = NightlySchedule.Last(localTime: state.localTime, age: lastGoodStart.map { now - $0 })
        return NightlySchedule(minuteOfDay: settings.minuteOfDay)
            .isDue(
                after: state.target == target ? last : nil, localTime: WallClock.localSeconds, uptime: now - startedAt)
    }

    /// Has a node start a backup, and returns its ID. The node may get new settings a moment later than this one.
    private func begin(on member: Member, at place: NightlyRequest.Place) async throws(BackupError) -> UInt32 {
        let request = NightlyRequest(.start, place: place, run: .random(in: 0 ... .max))
        var problem = ""
        for _ in 0..<5 {
            switch await context.peers.send(request, to: member.id, timeout: PeerLimits.defaultTimeout) {
            case .success(let reply):
                if let run = reply.nightly?.running { return run }
                problem = reply.error ?? ""
            case .failure(let error): problem = "\(error.message(node: member.info.name))."
            }
            guard await sleepUnlessCancelled(Self.pollInterval) else { break }
        }
        throw .failed(problem)
    }

    /// Waits for the result of a try. If the task is cancelled, the next worker goes on waiting.
    private mutating func follow(_ run: NightlyState.Run, startedAt: ContinuousClock.Instant?) async {
        guard let node = context.node.view.node?.members.first(where: { "\($0.id)" == run.node })?.id else {
            // A restored cluster has the state from when its backup was running, on a node that it doesn't have.
            state.running = nil
            return await save()
        }
        var missedPolls = 0
        while await sleepUnlessCancelled(Self.pollInterval) {
            let request = NightlyRequest(.result, run: run.id)
            switch await context.peers.send(request, to: node, timeout: PeerLimits.defaultTimeout) {
            case .success(let reply) where reply.nightly?.running != nil: missedPolls = 0
            case .success(let reply):
                guard let backup = reply.nightly?.backup else {
                    let problem = reply.nightly?.problem ?? reply.error ?? ""
                    return await fail(attempt: run.attempt, "On \(run.nodeName): \(problem)")
                }
                state.succeed(run, with: backup)
                (lastGoodStart, retry) = (startedAt, nil)
                let text = "\(backup.node) has made and verified a backup of \(HumanFormat.size(backup.bytes))."
                context.events.record(
                    .backup,
                    [text, backup.warning, backup.inconsistency, backup.note].compactMap { $0 }.joined(separator: " "),
                    level: (backup.warning ?? backup.inconsistency) == nil ? .info : .warning)
                return await save()
            case .failure(let error):
                missedPolls += 1
                guard missedPolls >= Self.maxMissedPolls else { continue }
                return await fail(attempt: run.attempt, "It was interrupted: \(error.message(node: run.nodeName)).")
            }
        }
    }

    private mutating func fail(attempt: UInt64, _ problem: String) async {
        guard !Task.isCancelled else { return }
        let previous = state.problem
        state.fail(attempt: attempt, problem)
        if state.problem != previous {
            context.events.record(.backup, "The nightly backup has failed. \(problem)", level: .warning)
        }
        delayRetry(by: NightlySchedule.backoff(afterFailures: state.failures))
        await save()
    }

    private mutating func delayRetry(by delay: Duration) {
        retry = (.now + delay, context.node.view.configuration.backup)
    }

    private func save() async { await context.node.setState(state.bytes, for: NightlyState.key) }
}
