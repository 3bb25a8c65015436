internal import Backups
internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import Glibc
internal import HomeRecords
internal import Homes
internal import JobCoordination
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Carries out a `RestorePlan`, through the same mechanisms as the owner's commands.
///
/// The settings go first, so that private pages fail closed. Programs go last, so that an app starts with its state.
/// A blank cluster gets the settings that publish by themselves after that, so that they can't precede the releases.
struct RestoreExecutor {
    private let plan: RestorePlan
    private let context: any FeatureContext
    private let recorder: CardStateRecorder
    private let reportStep: @Sendable (String) -> Void
    private var journal: RestoreJournal

    /// How long a step waits for the nodes, on top of the time for the transfer.
    private static let timeout = Duration.seconds(60)

    init(
        _ plan: RestorePlan, context: any FeatureContext, recorder: CardStateRecorder,
        reportStep: @escaping @Sendable (String) -> Void
    ) {
        (self.plan, self.context, self.recorder, self.reportStep) = (plan, context, recorder, reportStep)
        journal = RestoreJournal(
            isBlank: plan.isBlank,
            addsPrivatePages: !plan.node.settings.isDamaged
                && plan.edits.contains { $0.key.isProtectedArea && $0.value != nil })
    }

    private var states: [RestoredState] { plan.restoresState ? plan.states : [] }

    mutating func run() async throws(RestoreFailure) -> RestoreResult {
        try await prepare()
        let publisherEdits = plan.isBlank ? plan.edits.filter { $0.key.publisherName != nil } : []
        // If this change is refused, nothing has changed.
        try await restoreSettings(plan.edits.filter { !publisherEdits.contains($0) }, "settings")
        do throws(RestoreFailure) {
            try await updateSite { site, now in ((), site.updateRecords(at: now) { $0.markRestored() }) }
            restorePins()
            try await restoreCredentials()
            for site in plan.saved.sites where !site.isProgram { try await restore(site) }
            guard await context.restoring.giveUpLostRecords() else {
                throw RestoreFailure(message: "This node can't write to its card.")
            }
            try await restoreState()
            for site in plan.saved.sites where site.isEngines { try await restore(site) }
            await plan.sharedData.run(context, journal: &journal, reportStep: reportStep)
            for site in plan.saved.sites where site.isProgram && !site.isEngines { try await restore(site) }
            if let links = plan.links { try await updateSite { ((), links.storeReceipts(in: &$0, at: $1)) } }
            if plan.isBlank { try await restoreJobStates() }
            try await restoreSettings(
                publisherEdits, HumanFormat.list(SettingDefinition.all.compactMap(\.rules.publisherName)))
        } catch {
            throw journal.explain(error)
        }
        await waitForOtherNodes()
        if let failure = await context.restoring.confirmStorage() {
            throw journal.explain(RestoreFailure(message: failure))
        }
        var result = journal.result
        result.notes = RestorePreviewBuilder(plan: plan).notes + result.notes
        result.waiting = SettingsRestore.topics(of: plan.held)
        return result
    }

    /// Does what can fail for lack of space, before anything changes.
    private func prepare() async throws(RestoreFailure) {
        reportStep("checking the space")
        do throws(StoreError) {
            for site in plan.saved.sites { try await store([site.current].compactMap { $0 }) }
        } catch {
            throw RestoreFailure(reading: error)
        }
        guard let own = states.first(where: { $0.target == plan.node.session.node }) else { return }
        let free = try? await BlockingThread.run(name: "bramble-restore", keepsCapabilities: true) {
            try StorageHelper().freeStateBytes()
        }
        guard let free, free < own.bytes else { return }
        throw .noSpace(needed: own.bytes - free)
    }

    /// A cluster that has its records knows better which state is still missing.
    private func restorePins() {
        guard plan.isBlank || plan.node.hasLostRecords else { return }
        let (saved, states) = (CardRecords(plan.saved.records), plan.saved.states)
        recorder.update { $0.restore(saved, except: states) }
    }

    private func restoreJobStates() async throws(RestoreFailure) {
        let states = plan.saved.records.values(of: JobState.self).filter { key, _ in
            context.jobs.contains { $0.restoresState(under: key.id) }
        }
        guard !states.isEmpty else { return }
        try await updateSite { site, now in
            ((), site.updateRecords(at: now) { for (key, state) in states { $0.write(state, to: key) } })
        }
    }

    private mutating func restoreSettings(_ edits: [SettingEdit], _ name: String) async throws(RestoreFailure) {
        let isDamaged = await context.settings.store.isDamaged
        guard !edits.isEmpty || isDamaged else { return }
        reportStep("restoring the \(name)")
        var proposal = SettingsProposal(edits, source: .command, time: SettingsProposal.now)
        proposal.acceptsMissingProtection = isDamaged
        let outcome = await context.settings.submit(proposal)
        guard case .applied(let number, _) = outcome else {
            throw RestoreFailure(message: "The \(name) aren't restored. \(outcome.problem ?? "")")
        }
        guard let id = await context.restoring.idOfChange(number) else { return }
        journal.done.append("The \(name) are restored, as change \(id).")
        // The values before this change lack the protections that were lost.
        guard !isDamaged else { return }
        journal.settingsUndo.append("bramble config undo \(id)")
    }

    private mutating func restoreCredentials() async throws(RestoreFailure) {
        guard plan.restoresPasswords else { return }
        let withTokens = plan.restoresCredentials
        let (credentials, password) = (SavedCredentials(plan.saved.records), plan.adminPassword)
        let fits = try await updateSite { site, now in
            var (random, fits) = (SystemRandomNumberGenerator(), false)
            let actions = site.updateRecords(at: now) {
                fits = credentials.restore(into: &$0, adminPassword: password, withTokens: withTokens, using: &random)
            }
            return (fits, actions)
        }
        journal.done.append(
            withTokens ? "The credentials are restored." : "The dashboard's passwords are restored, but no tokens.")
        if !fits { journal.notes.append("Some tokens aren't restored, because a cluster can't have that many.") }
    }

    private mutating func restore(_ site: SavedSite) async throws(RestoreFailure) {
        reportStep("restoring \(site.displayName)")
        let isNew = try await updateSite { replication, _ in (site.isNew(in: replication), []) }
        let before = context.node.view.node?.site.currentEdition(of: site.host)
        do throws(StoreError) {
            if let release = site.current, release.edition.release != before?.release {
                let local = context.restoring.servedRelease
                try await store([release], staging: site.host == nil)
                let undo = Self.undo(of: site, before: before, local: plan.node.site.hasOwnLocalSite ? local : nil)
                journal.releaseUndo += undo
                if undo.isEmpty, !site.isProgram { journal.hasSiteWithoutUndo = true }
                let time = SettingsProposal.now
                guard await apply({ site.publishCurrent(in: &$0, time: time, at: $1) }),
                    let node = await wait(
                        for: release.maxTransferDuration,
                        until: {
                            $0.site.currentEdition(of: site.host)?.release == release.edition.release
                        }), let edition = node.site.currentEdition(of: site.host)
                else {
                    return journal.notes.append(
                        "The release of \(site.displayName) isn't live yet. The nodes keep trying.")
                }
                journal.done.append("Release \(edition) of \(site.displayName) is live.")
            }
            let others = site.othersToList(wasNew: isNew)
            try await store(others)
            _ = await apply { SavedSite.list(others, in: &$0, at: $1) }
        } catch {
            throw Self.failure(of: "a release of \(site.displayName)", error)
        }
    }

    private static func failure(of part: String, _ error: any Error) -> RestoreFailure {
        RestoreFailure(message: "This node can't store \(part): \("\(error)".escapedWithPeriod)")
    }

    private static func undo(of site: SavedSite, before: Edition?, local: String?) -> [String] {
        if let before { return ["\(site.host.rollbackCommand) \(before.release.short)"] }
        guard let host = site.host else { return local.map { ["bramble rollback \($0.prefix(8))"] } ?? [] }
        return site.isProgram ? [] : ["bramble sites remove \(host)"]
    }

    /// Lists the state as a release, and waits until the running nodes have installed theirs.
    private mutating func restoreState() async throws(RestoreFailure) {
        guard !states.isEmpty, let host = AppSite.restoredState else { return }
        reportStep("restoring the apps' state")
        let manifest: Manifest
        do {
            let made = try plan.saved.manifest(of: states)
            context.releases.pin(made.id)
            _ = try await BlockingThread.run(name: "bramble-restore", keepsCapabilities: true) {
                try context.sites.store.save(made)
            }
            manifest = made
        } catch {
            throw Self.failure(of: "the apps' state", error)
        }
        let states = states
        try await updateSite { site, now in
            let edition = Edition(
                number: site.nextNumber(of: host), publisher: NodeID(high: 0, low: 0), release: manifest.id)
            var release = PublishedRelease(
                edition, files: UInt32(clamping: manifest.files.count), bytes: manifest.totalSize)
            release.site = host
            let listing = SavedSite.list([release], in: &site, at: now)
            let writing = site.updateRecords(at: now) { replica in
                for old in replica.records.restoredStates { replica.write(nil, to: old.key) }
                for var state in states {
                    if let target = state.target {
                        for app in state.apps { StateDeletion.set(app, lastRelease: nil, on: target, in: &replica) }
                    }
                    state.release = manifest.id
                    replica.write(state, to: state.key)
                }
            }
            return ((), listing + writing)
        }
        await reportState(states, bytes: manifest.totalSize)
    }

    private mutating func reportState(_ states: [RestoredState], bytes: UInt64) async {
        _ = await wait(for: .seconds(Int64(clamping: bytes / 500_000))) { node in
            let present = StateChooser(node).nodes.filter(\.isPresent).map(\.id)
            return node.records.restoredStates.allSatisfy {
                $0.isInstalled || $0.problem != nil || $0.target.map(present.contains) != true
            }
        }
        let node = context.node.view.node ?? plan.node
        let (open, chooser) = (node.records.restoredStates.filter { !$0.isInstalled }, StateChooser(node))
        for state in states.filter({ state in !open.contains { $0.source == state.source } }).map(chooser.report) {
            journal.done.append("The apps' state of \(state.from) is on \(state.to ?? "a new node").")
        }
        journal.notes += open.map { RestoreReporting.warning(chooser.report($0)) }
    }

    private mutating func waitForOtherNodes() async {
        reportStep("waiting for the other nodes")
        let releases = plan.saved.sites.compactMap(\.current)
        let transfer = releases.reduce(Duration.zero) { $0 + $1.maxTransferDuration }
        let synced = await wait(for: transfer) { node in
            !node.hasUnsyncedPeers && node.site.liveCount == (node.site.served == nil ? 0 : node.site.nodes.count)
                && node.site.nodes.allSatisfy { peer in
                    node.site.hosts.compactMap(\.current?.edition.release).allSatisfy {
                        peer.hasOnDisk($0) || peer.lacksSpace(for: $0)
                    }
                }
        }
        if synced == nil { journal.notes.append("Some nodes don't have everything yet. `bramble status` shows which.") }
    }

    /// Saves the manifests of releases, and protects them from garbage collection until they are listed.
    private func store(_ releases: [PublishedRelease], staging: Bool = false) async throws(StoreError) {
        let (storage, store, objects) = (context.releases, context.sites.store, plan.saved.objects)
        for id in releases.map(\.edition.release) {
            storage.pin(id)
            do {
                try await BlockingThread.run(name: "bramble-restore", keepsCapabilities: true) {
                    guard let manifest = try objects.completeManifest(of: id) else {
                        throw StoreError.releaseMissing(id)
                    }
                    try store.save(manifest)
                    if staging { try storage.stage(manifest, isVerified: false) } else { storage.markRepaired(by: id) }
                }
            } catch {
                throw error as? StoreError ?? .system(operation: "start a thread for", path: store.path, code: EAGAIN)
            }
        }
    }

    /// Polls the node's state. Returns nil on timeout or cancellation.
    private func wait(for transfer: Duration, until isDone: (NodeSnapshot) -> Bool) async -> NodeSnapshot? {
        // This makes the node thread publish its state, so that the first poll sees the last change.
        _ = await context.operations.execute(GetStatus(), as: .root)
        let deadline = ContinuousClock.now + Self.timeout + transfer
        while await sleepUnlessCancelled(.milliseconds(100)), ContinuousClock.now < deadline {
            if let node = context.node.view.node, isDone(node) { return node }
        }
        return nil
    }

    private func apply(_ change: @escaping @Sendable (inout SiteReplication, Instant) -> [SiteReplication.Action]) async
        -> Bool
    {
        await context.changes.updateSite { ((), change(&$0, $1)) } != nil
    }

    private func updateSite<Value: Sendable>(
        _ body: @escaping @Sendable (inout SiteReplication, Instant) -> (Value, [SiteReplication.Action])
    ) async throws(RestoreFailure) -> Value {
        guard !Task.isCancelled, let value = await context.changes.updateSite(body) else {
            throw RestoreFailure(message: "This node has stopped.")
        }
        return value
    }
}
