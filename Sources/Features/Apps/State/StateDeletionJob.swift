internal import Alerting
internal import Backups
internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import Publishing
internal import Settings
internal import Synchronization
internal import Wire

/// Handles `bramble app remove --delete-state`, and carries out this node's `StateDeletion`.
///
/// A new program or a restore cancels a pending deletion, so a late or repeated one never hits state that is in use.
final class StateDeletionJob: Job {
    private let context: any FeatureContext
    /// The apps whose state this node has failed to delete.
    private let failed = Mutex<Set<String>>([])

    private static let pollInterval = Duration.milliseconds(500)
    /// How many attempts may fail without backoff or a condition, because a program has 10 seconds to stop.
    private static let graceAttempts = 30

    init(_ context: any FeatureContext) { self.context = context }

    var handlers: [OperationHandler] { [OperationHandler(PurgeApp.self) { await self.purge($0.app) }] }

    private func purge(_ app: String) async -> ControlReply {
        guard DataFolderEntry.isAppName(app), let host = AppSite.host(of: app) else {
            return .failure("Nothing was changed. Write the name of an app, such as guestbook.")
        }
        guard let node = await context.changes.node(once: { $0.hasCaughtUp }), !node.hasLostState else {
            return .failure("Nothing was changed, because this node isn't up to date. Try again, or use another one.")
        }
        guard context.node.view.configuration.apps.first(where: { $0.name == app })?.folder == nil else {
            return .failure(
                "Nothing was changed, because the folder of \(app) follows it. Remove the app from the settings, and then run `sudo bramble folder delete \(app)`."
            )
        }
        guard !Self.isRestoring(app, node) else {
            return .failure(
                "Nothing was changed, because restored state of \(app) still waits for a Pi. Assign or drop that first."
            )
        }
        if Self.hasProgram(app, node) {
            let removal = await context.operations.execute(RemoveSite(site: host), as: .root)
            guard removal.ok else { return removal }
            await context.node.waitForPeers()
        }
        guard let open = await requestDeletion(of: app, on: node.knownMembers.filter { !$0.info.isForgotten }) else {
            return .failure(
                "The program is removed, but not its state, because this node is stopping. Use another one.")
        }
        let names = HumanFormat.list(open.map { TerminalText.escape($0.info.name) })
        let isConfigured = context.node.view.configuration.programs.contains { $0.name == app }
        let hadState = node.records.cardStates.contains { $0.state.apps.contains(app) }
        // An unknown name is still requested, because a node may have state that no record lists.
        guard isConfigured || hadState || Self.lastRelease(of: app, in: node.records) > 0 else {
            return .failure(
                "This cluster knows no app called \(app). Check the name."
                    + (open.isEmpty ? "" : " If there is state with this name on \(names), it is deleted later."))
        }
        let outcome =
            open.isEmpty
            ? "No Pi of this cluster has a program or state of \(app) now."
            : "The program of \(app) is removed, but its state is still on \(names). A Pi that is off, busy or not yet "
                + "updated deletes it as soon as it can, unless you publish the program again before."
        guard isConfigured else { return .success(outcome) }
        return .success(
            "\(outcome) The app is still in the settings, so it is reported as down. If you no longer need it, run "
                + "`sudo bramble config unset app.\(app)`.")
    }

    /// Writes the records, and waits for the running members. Returns those that aren't done; nil if the node stops.
    private func requestDeletion(of app: String, on members: [Member]) async -> [Member]? {
        let written = await context.changes.updateSite { site, now -> (Bool, [SiteReplication.Action]) in
            let actions = site.updateRecords(at: now) { replica in
                let last = Self.lastRelease(of: app, in: replica.records)
                for member in members { StateDeletion.set(app, lastRelease: last, on: member.id, in: &replica) }
            }
            return (true, actions)
        }
        guard written != nil else { return nil }
        var open = members
        let deadline = ContinuousClock.now + PurgeApp.timeout
        while open.contains(where: \.state.isPresent), .now < deadline, await sleepUnlessCancelled(Self.pollInterval) {
            // The published snapshot may be from before the write.
            guard let records = await context.changes.updateSite({ site, _ in (site.records, []) }) else { break }
            open = members.filter { records[StateDeletion.key($0.id)]?.apps[app] != nil }
        }
        return open
    }

    func run() async {
        let requests = LatestValue<[RecordKey<StateDeletion>: StateDeletion]>([:])
        await withDiscardingTaskGroup { group in
            group.addTask {
                await self.context.changes.observeRecords {
                    requests.publish($0.values(of: StateDeletion.self))
                }
            }
            await requests.run(forEach: { $0.isEmpty ? nil : $0 }) { _ in await self.deletePending() }
        }
    }

    func conditions(_ snapshot: NodeView, at now: Instant) -> [Condition] {
        let apps = failed.withLock { $0.sorted() }
        guard !apps.isEmpty, let node = snapshot.node else { return [] }
        let pending = node.records[StateDeletion.key(node.session.node)]?.apps ?? [:]
        return apps.filter { pending[$0] != nil && !Self.hasProgram($0, node) }.map {
            node.condition(
                .nodeFault,
                "The state of the app \($0) can't be deleted from this Pi's card. The Pi keeps trying, and its log "
                    + "says what fails. If this lasts, restart it.")
        }
    }

    private func deletePending() async {
        var backoff = Backoff(from: .seconds(2), to: .seconds(150))
        var random = SeededGenerator(seed: .random(in: 0 ... .max))
        var (delay, attempts) = (Self.pollInterval, 0)
        while await sleepUnlessCancelled(delay) {
            // A node that was off must first learn whether the app has a program again.
            guard let node = context.node.view.node, node.hasCurrentSettings, !node.hasUnsyncedPeers else {
                continue
            }
            attempts += 1
            let isOverdue = attempts > Self.graceAttempts
            if isOverdue { delay = backoff.next().addingJitter(using: &random) }
            let (id, helper) = (node.session.node, StorageHelper())
            for (app, last) in node.records[StateDeletion.key(id)]?.apps ?? [:] {
                // Deleting the previous folder may have taken minutes.
                guard !Task.isCancelled, let node = context.node.view.node else { return }
                let isOutdated = Self.hasProgram(app, node) || Self.lastRelease(of: app, in: node.records) > last
                do {
                    if helper.path != nil, !isOutdated, !Self.isRestoring(app, node) {
                        try await deleteFolder(of: app, with: helper)
                        context.logger.notice("deleted the state of the app \(app), as requested")
                    }
                    context.changes.post { StateDeletion.set(app, lastRelease: nil, on: id, in: &$0) }
                    failed.withLock { _ = $0.remove(app) }
                } catch {
                    guard isOverdue else { continue }
                    failed.withLock { _ = $0.insert(app) }
                    context.logger.warning("the state of \(app) isn't deleted yet: \(TerminalText.escape("\(error)"))")
                }
            }
        }
    }

    private func deleteFolder(of app: String, with helper: StorageHelper) async throws {
        guard let recorder = context.jobs.first((any AppStateRecorder).self) else {
            return try await BlockingThread.run(name: "bramble-state") { try helper.deleteState(of: app) }
        }
        try await recorder.changeFolder(of: app) { try helper.deleteState(of: app) }
    }

    private static func hasProgram(_ app: String, _ node: NodeSnapshot) -> Bool {
        node.site.hosts.contains { $0.site.flatMap(AppSite.app(of:)) == app }
    }

    /// It includes removed releases.
    private static func lastRelease(of app: String, in records: SharedRecords) -> UInt64 {
        AppSite.host(of: app).map { ReleaseList(records, of: $0).highestNumber } ?? 0
    }

    private static func isRestoring(_ app: String, _ node: NodeSnapshot) -> Bool {
        node.records.restoredStates.contains { !$0.isInstalled && $0.apps.contains(app) }
    }
}
