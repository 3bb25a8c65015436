internal import Backups
internal import ClusterState
internal import FeatureKit
internal import LinuxPlatform
internal import Outside
internal import Settings
internal import Synchronization

/// Makes one nightly backup at a time on this node, when the worker asks: write, read back, verify, rename, prune.
///
/// A backup goes on if the worker changes, and the new worker gets its result.
final class NightlyRunner: Sendable {
    private let context: any FeatureContext
    private let creator: BackupCreator
    /// The ID of the backup that is running.
    private let running = LatestValue<UInt32?>(nil)
    private let lastResult = Mutex<(run: UInt32, reply: NightlyReply)?>(nil)

    init(_ context: any FeatureContext, creator: BackupCreator) { (self.context, self.creator) = (context, creator) }

    /// Starts a backup unless one is running or this one has ended. Returns the ID to ask for.
    func start(_ run: UInt32) -> UInt32 {
        guard lastResult.withLock({ $0?.run }) != run else { return run }
        var current = run
        running.update { running in
            current = running ?? run
            running = current
        }
        return current
    }

    /// Returns that the backup is running, or how it has ended.
    func result(of run: UInt32) -> NightlyReply {
        if running.value == run { return NightlyReply(running: run) }
        return lastResult.withLock { $0?.run == run ? $0?.reply : nil }
            ?? NightlyReply(problem: "It was interrupted, because Bramble has restarted.")
    }

    /// Stops the running backup. The next one deletes its partial file.
    func cancel() { running.publish(nil) }

    /// Executes the backups, until the task is cancelled.
    func run() async {
        await running.run(forEach: { $0 }) { run in
            let reply = await self.execute()
            self.lastResult.withLock { $0 = (run, reply) }
            self.running.update { if $0 == run { $0 = nil } }
        }
    }

    private func execute() async -> NightlyReply {
        let settings = context.node.view.configuration.backup
        guard let place = settings.place else { return NightlyReply(problem: "It was turned off.") }
        do {
            let backup = try await BlockingThread.run(name: "bramble-nightly") {
                try await makeBackup(at: place, settings)
            }
            return NightlyReply(backup: backup)
        } catch {
            return NightlyReply(problem: settings.explain(Task.isCancelled ? CancellationError() : error, at: place))
        }
    }

    private func makeBackup(at place: NightlyRequest.Place, _ settings: BackupSettings) async throws
        -> NightlyStatus.Backup
    {
        let series = try creator.checkReadiness().key.fingerprint
        let store = try settings.store(at: place)
        let (sizes, partial) = try await store.list()
        let delete = { (names: [String], isPartial: Bool) async -> [UnfreedSpace] in
            var unfreed: [UnfreedSpace] = []
            for name in names where !Task.isCancelled {
                do { try await store.delete(name, isPartial: isPartial) } catch {
                    let text = "Older backups weren't deleted. \(settings.explain(error, at: place))"
                    unfreed.append((error as? S3Error)?.isLocked == true ? .locked : .failed(text))
                    if (error as? S3Error)?.kind != .denied { break }
                }
            }
            return unfreed
        }
        var unfreed = await delete(partial.filter { NightlyName($0)?.series == series }, true)
        let existing = sizes.keys.compactMap { NightlyName($0) }.filter { $0.series == series }
        // With two sticks that take turns, the last backup isn't on this one.
        let state = NightlyState(context.node.state(NightlyState.key))
        let last = state.lastGood.flatMap { NightlyName($0.name) }.flatMap { $0.series == series ? $0.number : nil }
        let name = NightlyName(
            series: series, number: max(existing.map(\.number).max() ?? 0, last ?? 0) + 1,
            day: WallClock.localSeconds.map { Int($0 / 86400) }, tag: .random(in: 0 ... .max))
        let time = WallClock.unixMilliseconds.map { UInt64(clamping: $0 / 1000) }

        // A backup that somebody else has deleted stays recoverable for as long as it would have been kept.
        let policy = RetentionPolicy(daily: settings.daily, weekly: settings.weekly)
        let lastComplete = state.lastComplete.flatMap { NightlyName($0) }
        if let latest = existing.max(by: { $0.number < $1.number }) {
            // A bucket that has reached its cap takes no backup before this.
            let pinned = context.node.records.values(of: StateBackups.self).values.flatMap(\.pinned)
            _ = await store.freeSpace(of: series) { deleted in
                policy.expired(among: existing + deleted, after: latest, pinned: pinned + [lastComplete ?? latest])
            }
        }
        let created = try await writeVerified(name, to: store)
        var warnings = created.missingStates
        let isComplete = warnings.isEmpty
        var pinned = await recordStates(in: created.summary, named: name, lastComplete: lastComplete)
        if !isComplete, let lastComplete { pinned.append(lastComplete) }
        let expired = policy.expired(among: existing, after: name, pinned: pinned)
        unfreed += await delete(expired.map(\.description), false)
        let hidden = await store.freeSpace(of: series) { deleted in
            expired + policy.expired(among: existing + deleted, after: name, pinned: pinned)
        }
        if let hidden { unfreed.append(hidden) }
        if case .failed(let text)? = unfreed.first(where: { $0 != .locked }) { warnings.append(text) }
        var backup = NightlyStatus.Backup(
            name: name.description, destination: settings.displayName(of: place),
            node: context.node.view.configuration.node.name, bytes: created.bytes, time: time)
        (backup.complete, backup.warning) = (isComplete, warnings.isEmpty ? nil : warnings.joined(separator: " "))
        // This is no warning: the node may never get them, so an alert might never end.
        if !created.missingReleases.isEmpty {
            let count = created.missingReleases.count
            backup.note =
                "It lacks \(count == 1 ? "an earlier release or a draft" : "\(count) earlier releases or drafts") "
                + "that \(backup.node) doesn't have. The current releases are complete."
        }
        if unfreed.contains(.locked) {
            let text =
                "Older backups are locked in the bucket, and take up space. Bramble deletes them when the lock ends."
            backup.note = backup.note.map { "\($0) \(text)" } ?? text
        }
        if !created.summary.warnings.isEmpty {
            backup.inconsistency = StateText.shorten(created.summary.warnings.joined(separator: " "))
        }
        return backup
    }

    /// Records which state folders a new backup has. Returns the backups with the last copy of each folder.
    private func recordStates(in summary: BackupSummary, named name: NightlyName, lastComplete: NightlyName?) async
        -> [NightlyName]
    {
        let records = context.node.records
        var updated: [RecordKey<StateBackups>: StateBackups] = [:]
        for (node, card) in records.cardStates {
            var ends: [String: AppStateEnd] = [:]
            for (state, end) in summary.stateEnds where state.nodeID == "\(node)" { ends[state.app] = end }
            let key = StateBackups.key(node)
            updated[key] = StateBackups(
                of: card, after: name, ends: ends, previous: records[key], lastComplete: lastComplete)
        }
        let keys = Set(records.values(of: StateBackups.self).keys).union(updated.keys).filter {
            records[$0] != updated[$0]
        }
        await context.node.update { [updated] replica in
            for key in keys { replica.write(updated[key], to: key) }
        } until: { records in
            keys.allSatisfy { records[$0] == updated[$0] }
        }
        return updated.values.flatMap(\.pinned)
    }

    private func writeVerified(_ name: NightlyName, to store: any NightlyStore) async throws -> CreatedBackup {
        do {
            let created = try await store.write(name.description, with: creator)
            guard created.key.fingerprint == name.series else {
                throw BackupError.failed("The recovery key was replaced meanwhile.")
            }
            try await verify(name.description, in: store, against: created)
            try await store.commit(name.description)
            return created
        } catch {
            if !Task.isCancelled { try? await store.delete(name.description, isPartial: true) }
            throw error
        }
    }

    private func verify(_ name: String, in store: any NightlyStore, against created: CreatedBackup) async throws {
        let mismatch = BackupError.failed(
            "The backup was damaged when Bramble read it back. The stick, disk or provider is faulty: use another one.")
        do {
            let decoder = try BackupDecoder(key: created.key)
            var count: UInt64 = 0
            try await store.read(name, isPartial: true) { bytes in
                count += UInt64(bytes.count)
                guard count <= created.bytes else { throw mismatch }
                _ = try decoder.read(bytes)
            }
            guard try decoder.finish().summary.checksum == created.summary.checksum else { throw mismatch }
        } catch let error as BackupError where error.kind != .failed {
            throw mismatch
        }
    }
}
