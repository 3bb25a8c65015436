internal import ClusterState
internal import FeatureKit
internal import HomeLink
internal import HomeRecords
internal import Homes
internal import LinuxPlatform
internal import Logging
internal import Publishing
internal import Releases
internal import Wire

/// Executes the plans of this home's `SyncReplica`, on the worker. Each step reads the home's state anew.
actor SyncWorker {
    /// What this home can take from one other home.
    private struct Offer {
        let home: Home
        let channel: ObjectChannel
        let plan: SyncPlan
    }

    private let home: HomeID
    private let peers: SyncPeers
    private let stores: SyncStores
    private let logger: Logger
    private let downloads: SyncDownloads
    private let steps: (stream: AsyncStream<Void>, continuation: AsyncStream<Void>.Continuation)
    private var failures = SyncFailures()
    /// The releases that have arrived, and wait to be stored.
    private var results: [ReleaseID: Result<Manifest, DownloadError>] = [:]
    /// Whether this node has had the same records as the others since it became the worker.
    private var hasCaughtUp = false
    /// When to ask the other homes again for a current release that is damaged here.
    private var repairRetryAt = Instant.zero
    private var repairs = ReleaseRepairs()
    private var reporter: SyncReporter

    /// How soon to look again while something is outstanding that no event announces. It starts short, because a
    /// release goes to the other homes only once this node has activated it, which may change no record.
    private static let pollInterval = (initial: Duration.milliseconds(10), max: Duration.milliseconds(500))
    /// How often to look for damaged releases and updated members, which no event announces.
    private static let repairInterval = Duration.seconds(30)

    init(_ home: HomeID, peers: SyncPeers, server: ObjectServer, context: any FeatureContext) {
        (self.home, self.peers, stores, logger) = (home, peers, SyncStores(context: context), context.logger)
        reporter = SyncReporter(peers: peers, server: server, stores: stores, logger: logger)
        let steps = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        self.steps = steps
        downloads = SyncDownloads(context) { steps.continuation.yield() }
    }

    /// Runs until the task is cancelled.
    func run() async {
        let (wake, context, isOutstanding) = (steps.continuation, stores.context, LatestValue(false))
        await withDiscardingTaskGroup { [peers] group in
            group.addTask { for await _ in peers.connected.values() { wake.yield() } }
            group.addTask { for await _ in context.settings.commits.values() { wake.yield() } }
            group.addTask { await context.changes.observeRecords { _ in wake.yield() } }
            group.addTask { await isOutstanding.run(forEach: { $0 ? true : nil }) { _ in await Self.poll(wake) } }
            group.addTask { while await sleepUnlessCancelled(Self.repairInterval) { wake.yield() } }
            for await _ in steps.stream { isOutstanding.publish(await step()) }
        }
        context.homes.caughtUp.publish([])
        await downloads.stop()
    }

    /// Requests steps with a backoff, until the task is cancelled.
    private static func poll(_ wake: AsyncStream<Void>.Continuation) async {
        var interval = pollInterval.initial
        while await sleepUnlessCancelled(interval) {
            wake.yield()
            interval = min(interval * 1.25, pollInterval.max)
        }
    }

    /// Tells the others this home's state, and stores what they have. Returns whether anything is outstanding.
    private func step() async -> Bool {
        guard let homes = stores.context.homes.linked, homes.own.id == home,
            let local = await stores.read(homes, needsSameRecords: !hasCaughtUp)
        else { return true }
        if !hasCaughtUp { downloads.inherit(local.site.records[RunningDownloads.key]) }
        hasCaughtUp = true
        let connected = peers.connected.value.filter { homes.other($0.key) != nil && !$0.value.isUnreadable }
        let offers = homes.others.compactMap { home -> Offer? in
            guard !home.followsOnly, let peer = connected[home.id],
                let entries = peer.state.keepingSettings(where: homes.own.shares).entries
            else { return nil }
            return Offer(home: home, channel: peer.channel, plan: local.replica.plan(entries))
        }
        failures.keep(only: Set(offers.flatMap(\.plan.updates).map(\.key)))
        reporter.report(
            local, plans: offers.map { ($0.home, $0.plan) }, failures: failures.messages, connected: connected,
            homes: homes)
        stores.context.homes.caughtUp.update { caughtUp in
            // A release that has been stored counts only once it is served.
            let ahead = offers.filter { $0.plan.isBehind || !caughtUp.contains($0.home.id) && !$0.plan.servesAllSites }
            caughtUp = Set(connected.keys).subtracting(ahead.map(\.home.id))
        }
        if await storeNext(of: offers, local: local, homes: homes) {
            steps.continuation.yield()
            return false
        }
        requestReleases(of: offers, local: local)
        stores.write(downloads.record, to: RunningDownloads.key, in: local)
        // One home's word isn't enough, as it may be waiting for its own first copy.
        if stores.context.homes.awaitsFirstCopy.value, let offer = offers.first,
            offers.allSatisfy({ $0.plan.servesAllSites && !(local.settings.isDamaged && $0.plan.isBehind) })
        {
            let states = offers.compactMap { connected[$0.home.id]?.state.entries }
            await stores.finishFirstCopy(of: home, local, from: offer.home, states: states)
            return true
        }
        // A site from the folder is only published if the other homes have none.
        if let site = local.unpublishedSite, !local.hasLostState, local.replica.sharedEntries != nil,
            !connected.isEmpty,
            connected.allSatisfy({ $0.value.state.release.isEmpty || homes.other($0.key)?.followsOnly == true })
        {
            await stores.publishLocalSite(site)
        }
        return !failures.isEmpty || !damagedReleases(local).isEmpty || downloads.hasInherited
            || local.site.served == nil || local.hasLostState
            || local.site.siteVersions.contains(where: \.isChanging)
    }

    // MARK: - Storing

    /// Stores some of one home's updates. Returns false if there were none to try.
    private func storeNext(of offers: [Offer], local: SyncStores.Snapshot, homes: LinkedHomes) async -> Bool {
        let ended = downloads.takeResults()
        results.merge(ended) { $1 }
        for release in Set(ReleaseRepairs.missing(in: local.site).map(\.edition.release)) where ended[release] != nil {
            repairs.didAttempt(release, at: MonotonicClock.now())
            if case .success = ended[release] { await stores.markRepaired(release) }
        }
        for release in damagedReleases(local) {
            switch results[release] {
            case .success: await stores.markRepaired(release)
            case .failure: repairRetryAt = MonotonicClock.now().advanced(by: .seconds(60))
            case nil: break
            }
        }
        let now = MonotonicClock.now()
        for offer in offers {
            let due = offer.plan.updates.filter { !failures.isWaiting($0, at: now) }
            if local.replica.isJoining, offer.plan.updates.allSatisfy({ $0.key.setting != nil }) {
                guard due.count == offer.plan.updates.count else { continue }
                return await finishJoining(offer)
            }
            // An app that this home can't remove may be what the path protects.
            let hasRefused = offer.plan.updates.contains { $0.key.setting != nil && failures.isWaiting($0, at: now) }
            let settings = due.filter { $0.key.setting != nil && !($0.opensPages && hasRefused) }
            if !settings.isEmpty {
                await store(settings: settings, of: offer, homes: homes)
                return true
            }
            let ready = due.filter { $0.key.setting == nil && $0.releaseToFetch.map { results[$0] != nil } != false }
            for update in ready { await store(update, from: homes.other(update.entry.stamp.home) ?? offer.home) }
            for release in ready.compactMap(\.releaseToFetch) { results[release] = nil }
            if !ready.isEmpty { return true }
        }
        results = [:]
        return false
    }

    /// Marks the settings that this home had as unshared. Returns false if the task is cancelled.
    private func finishJoining(_ offer: Offer) async -> Bool {
        let edits = SettingRegisters.edits(for: offer.plan.updates) + SettingRegisters.finishJoining(as: home)
        guard let reason = await stores.submit(edits, from: offer.home) else { return true }
        for update in offer.plan.updates.prefix(1) { fail(update, from: offer.home, reason) }
        return await sleepUnlessCancelled(Self.pollInterval.max)
    }

    /// Stores settings in one change. If the nodes refuse it, tries each section and then each setting alone, so that
    /// one bad value doesn't keep out the others.
    private func store(settings updates: [SyncUpdate], of offer: Offer, homes: LinkedHomes) async {
        let authors = Set(updates.filter(\.changesValue).map(\.entry.stamp.home))
        let author = authors.count == 1 ? authors.first.flatMap(homes.other) ?? offer.home : offer.home
        let edits = SettingRegisters.edits(for: updates)
        guard let reason = await stores.submit(edits, from: author, serving: offer.plan.senderReleases) else {
            for update in updates { failures.didStore(update, at: MonotonicClock.now()) }
            for path in offer.plan.restoredPaths { logger.warning("\(SyncMessages.restored(path, by: offer.home))") }
            return
        }
        let rest = updates.filter { !$0.opensPages }
        var groups = Array(Dictionary(grouping: rest) { $0.key.setting?.parts.first }.values)
        if groups.count == 1, rest.count == updates.count { groups = rest.count > 1 ? rest.map { [$0] } : [] }
        for update in groups.isEmpty ? updates : updates.filter(\.opensPages) { fail(update, from: author, reason) }
        for group in groups where !Task.isCancelled { await store(settings: group, of: offer, homes: homes) }
    }

    private func store(_ update: SyncUpdate, from other: Home) async {
        var manifest: Manifest?
        switch update.releaseToFetch.flatMap({ results[$0] }) {
        case .success(let fetched): manifest = fetched
        case .failure(.unavailable) where update.key.isSuperseded:
            // The other home has dropped that release from its list meanwhile.
            return await store(update.withoutValue, from: other)
        case .failure(let error): return fail(update, from: other, error.reason)
        case nil: break
        }
        if let reason = await stores.store(update, manifest: manifest, origin: other.origin) {
            return fail(update, from: other, reason)
        }
        failures.didStore(update, at: MonotonicClock.now())
        if let message = SyncMessages.stored(update, from: other) { logger.notice("\(message)") }
        if let message = SyncMessages.superseded(by: update, from: other) { logger.warning("\(message)") }
    }

    private func fail(_ update: SyncUpdate, from other: Home, _ reason: String) {
        failures.add(update, from: other.name, reason: reason, at: MonotonicClock.now())
    }

    /// Fetches the releases that the plans need, the main site's first.
    private func requestReleases(of offers: [Offer], local: SyncStores.Snapshot) {
        let (now, versions) = (MonotonicClock.now(), local.site.siteVersions)
        let updates = offers.flatMap { offer in offer.plan.updates.map { (update: $0, offer: offer) } }
        var wanted: [(release: ReleaseID, request: SyncDownloads.Request)] = []
        for (update, offer) in updates.sorted(by: { $0.update.key < $1.update.key }) {
            guard let release = update.releaseToFetch, !failures.isWaiting(update, at: now) else { continue }
            let index = wanted.firstIndex { $0.release == release } ?? wanted.count
            if index == wanted.count {
                let base = versions.first { $0.site == update.key.host }?.release?.edition.release
                wanted.append((release, SyncDownloads.Request(base: base)))
            }
            wanted[index].request.sources[offer.home.id] = offer.channel
        }
        let sources = Dictionary(offers.map { ($0.home.id, $0.channel) }) { $1 }
        for release in damagedReleases(local)
        where repairRetryAt <= now && !wanted.contains(where: { $0.release == release }) {
            wanted.append((release, SyncDownloads.Request(base: nil, sources: sources)))
        }
        if wanted.isEmpty, let earlier = repairs.next(in: local.site, at: now) {
            wanted.append((earlier.edition.release, .init(base: nil, sources: sources, earlier: earlier)))
        }
        downloads.update(wanted, connected: Set(offers.map(\.home.id)))
    }

    /// The sites' current releases that lack a file on this node, or their manifest on all nodes.
    private func damagedReleases(_ local: SyncStores.Snapshot) -> [ReleaseID] {
        let incomplete = stores.context.releases.incompleteReleases
        let nodes = local.site.report.nodes
        return local.site.siteVersions.compactMap { version in
            guard let release = version.release?.edition.release else { return nil }
            let isGone = version.site != nil && !version.isChanging && !nodes.contains { $0.hasOnDisk(release) }
            return isGone || incomplete[release] != nil ? release : nil
        }
    }
}
