internal import Alerting
internal import ClusterState
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Synchronization
internal import Wire

/// Reports damaged state files, and ends the hold of a node that has lost its records or settings.
final class RecoveryJob: Job {
    private let context: JobContext
    /// What has happened to the files, and when.
    private let notices = Mutex<[String: Instant]>([:])
    /// Part of the condition's subject. It changes with each repair, so that a dismissal doesn't hide the next one.
    private let incident = Atomic(UInt32.random(in: 0...UInt32.max))

    private static let pollInterval = Duration.milliseconds(100)
    /// How often `finish` looks whether the records are on the disk.
    private static let storageAttempts = 100
    private static let noticeLifetime = Duration.seconds(7 * 86400)

    init(_ context: JobContext) { self.context = context }

    /// Waits until the node has its state, and then allows garbage collection.
    func run() async {
        let daemonState = context.daemonState
        await describeLocalSite()
        while daemonState.snapshot.node?.hasLostState != false {
            guard await sleepUnlessCancelled(Self.pollInterval) else { return }
            guard let node = daemonState.snapshot.node, node.siteAccess == .recordsLost else { continue }
            let serving = node.members.filter { $0.state == .alive && $0.info.isServing }.map(\.id)
            let hasLinkedHome = !daemonState.homeLinks.caughtUp.value.isEmpty
            let isOver = await context.mailbox.updateSite { site, _ in
                let sources = serving.filter { site.replica.summary(of: $0)?.digest == site.records.digest }
                let isOver = site.loss?.isOver(site.report, sources: sources, hasLinkedHome: hasLinkedHome) == true
                return (isOver && !site.replica.hasUnsyncedPeers, [])
            }
            guard isOver == true, await listOrphans(withHistory: serving.isEmpty), await finish() else { continue }
            note(
                serving.isEmpty
                    ? "This node got its sites and tokens back from another home. Set the dashboard's password again."
                    : "This node got its sites, passwords and tokens back from another node.")
        }
        context.releaseManager.store.setCollectsGarbage(true)
    }

    /// Reads the size and time of the active release, of which the loss has left only the ID.
    private func describeLocalSite() async {
        guard let loss = await context.mailbox.updateSite({ site, _ in (site, []) })?.loss else { return }
        let store = context.releaseManager.store
        let found = try? await BlockingThread.run(name: "bramble-recovery", keepsCapabilities: true) {
            LegacyReleases.list(Array(loss.history.prefix(1)), in: store)
        }
        guard let release = found?.first else { return }
        _ = await context.mailbox.updateSite { ((), $0.describeLocalSite(as: release, at: $1)) }
    }

    /// Returns the edits that close all releases but the live ones; nil if they can't be listed.
    func editsClosingEarlierReleases(in values: SettingValues) async -> [SettingEdit]? {
        let store = context.releaseManager.store
        guard let site = await context.mailbox.updateSite({ site, _ in (site, []) }) else { return nil }
        let unlisted = try? await BlockingThread.run(name: "bramble-recovery", keepsCapabilities: true) {
            () -> [ReleaseID] in
            guard let loss = site.loss else { return [] }
            let active = try? store.active
            return try store.releases.filter { $0 != active ?? loss.history.first }
        }
        guard let unlisted else { return nil }
        let earlier = site.inventory.listed.union(unlisted.map(\.prefix)).subtracting(site.inventory.live)
        return ClosedPages(values).edits(closingUnknown: earlier)
    }

    /// Goes on without the lost records, because the owner says so. Returns false if that can't be saved.
    func giveUp() async -> Bool {
        guard context.daemonState.snapshot.node?.hasLostRecords == true else { return true }
        _ = await context.mailbox.updateSite { site, now in
            ((), site.updateRecords(at: now) { $0.markRevocationsLost() })
        }
        return await listOrphans(withHistory: true) ? await finish() : false
    }

    /// Lists the releases that only the disk has under the main site, so that they aren't collected and can be
    /// downloaded. Returns false if the node has stopped, or can't start a thread.
    /// - Parameter withHistory: Whether to include the main site's earlier releases.
    private func listOrphans(withHistory: Bool) async -> Bool {
        guard let site = await context.mailbox.updateSite({ site, _ in (site, []) }) else { return false }
        guard let loss = site.loss else { return true }
        let (store, listed) = (context.releaseManager.store, site.report.allReleases.map(\.edition.release))
        let programs = [AppSite.archiveName] + Processor.allCases.map(\.archiveName)
        let orphans = try? await BlockingThread.run(name: "bramble-recovery", keepsCapabilities: true) {
            () -> [PublishedRelease] in
            guard let stored = try? store.releases else { return [] }
            let others = stored.filter { id in
                !loss.history.contains(id)
                    && (try? store.manifest(id))?.files.contains { programs.contains($0.path) } == false
            }.map { (id: $0, time: (try? store.savedAt($0)) ?? 0) }.sorted { $0.time > $1.time }.map(\.id)
            let all = withHistory ? Array(loss.history.prefix(1)) + others + loss.history.dropFirst() : others
            return all.filter { !listed.contains($0) }.flatMap { LegacyReleases.list([$0], in: store) }
        }
        guard let orphans else { return false }
        guard !orphans.isEmpty else { return true }
        let kept = Array(orphans.prefix(ReleaseList.maxUnnumbered))
        note(
            "The card had \(HumanFormat.count(orphans.count, "release")) that belonged to no known site. You find \(kept.count) among the main "
                + "site's releases. Check that no site or app is missing, and that no revoked token is back.")
        return await context.mailbox.updateSite { ((), $0.importReleases(kept, at: $1)) } != nil
    }

    /// Ends the hold once the present records are durable.
    private func finish() async -> Bool {
        for _ in 0..<Self.storageAttempts {
            if await context.mailbox.updateSite({ site, _ in (site.isPersisted, []) }) == true {
                let saved: Void? = try? await BlockingThread.run(name: "bramble-recovery", keepsCapabilities: true) {
                    try context.files.save(recordLoss: nil)
                }
                guard saved != nil else { break }
                return await context.mailbox.updateSite { ((), $0.endLoss(at: $1)) } != nil
            }
            guard await sleepUnlessCancelled(Self.pollInterval) else { break }
        }
        return false
    }

    /// Tells the owner what a repair has found.
    func report(_ repair: StateRepair) {
        if !repair.repaired.isEmpty { incident.wrappingAdd(1, ordering: .relaxed) }
        for kind in repair.repaired {
            note("The file \(kind.rawValue) was damaged, and is repaired.")
        }
        for kind in repair.lost {
            note("Both copies of the file \(kind.rawValue) were damaged.\(Self.effect(of: kind))")
        }
    }

    /// Tells the owner which settings a linked home couldn't bring back.
    func reportSettings(from origin: String, hasClosedReleases: Bool) {
        note(
            "This node got the shared settings back from \(origin). Check the private pages: changes that hadn't reached "
                + "that home are lost. So are this home's own settings, unless they are in bramble.toml: addresses, ports, "
                + "limits, SSH keys, your own certificate, backups and their recovery key, [update], [internet], [git] and [[service]]."
                + (hasClosedReleases
                    ? " Releases that may have other private pages stay closed until you open them." : ""))
    }

    private static func effect(of kind: StateFileKind) -> String {
        switch kind {
        case .identity: " This node has a new ID. Its apps' state is still there."
        case .keys, .pairing: " If this node no longer finds the others, give it their key, or use `bramble pair join`."
        case .drainedApps: " Apps that were drained on this node may be in service again."
        case .cardPassword: " Put admin-password.txt on the card again."
        default: ""
        }
    }

    private func note(_ text: String) {
        guard notices.withLock({ $0.updateValue(MonotonicClock.now(), forKey: text) }) == nil else { return }
        incident.wrappingAdd(1, ordering: .relaxed)
        context.logger.warning("\(text)")
    }

    func conditions(_ snapshot: NodeView, at now: Instant) -> [Condition] {
        let recent = notices.withLock { $0 }.filter { $0.value.duration(to: now) < Self.noticeLifetime }.keys.sorted()
        guard let node = snapshot.node, !recent.isEmpty, !node.hasLostState else { return [] }
        let sentences = recent + ["If this happens again, replace the card."]
        let own = node.condition(.stateRepaired, sentences.joined(separator: " "))
        let subject = "\(own.subject)-\(incident.load(ordering: .relaxed))"
        return [Condition(own.code, subject, name: own.name, message: own.details).withoutWarning]
    }
}

extension DaemonState {
    /// The job that recovers lost state; nil until the jobs are created.
    var recovery: RecoveryJob? { snapshot.jobs.lazy.compactMap { $0 as? RecoveryJob }.first }
}
