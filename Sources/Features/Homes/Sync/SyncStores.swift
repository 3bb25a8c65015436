internal import ClusterState
internal import FeatureKit
internal import HomeLink
internal import HomeRecords
internal import Homes
internal import NodeCore
internal import Publishing
internal import Releases
internal import Wire

/// Reads and writes what the homes share, through the same services as a person's commands.
struct SyncStores: Sendable {
    /// This home's state at one moment.
    struct Snapshot {
        let replica: SyncReplica
        let site: SiteReplication
        let rejectedPrograms: [HostName]
        let settings: SettingsStore

        /// Whether this home gives nothing to the others, because it has lost its records or its settings.
        var hasLostState: Bool { site.loss != nil || settings.isDamaged }

        /// The site from this node's folder, while nothing is published. The welcome page doesn't count.
        var unpublishedSite: PublishedRelease? {
            site.served == nil && site.target == nil && site.localSite?.isPackaged == false
                ? site.localSite?.release : nil
        }
    }

    let context: any FeatureContext

    /// Returns this home's state; nil while this node lacks what the other nodes have, or the settings are changing.
    /// - Parameter needsSameRecords: Whether to wait until the records of all nodes are equal.
    func read(_ homes: LinkedHomes, needsSameRecords: Bool) async -> Snapshot? {
        let store = await context.settings.store
        let isRejoining = store.isDamaged && SettingRegisters(store).awaitsFirstCopy(homes.own)
        let allowed: [SiteAccess?] = isRejoining ? [.settingsDamaged] : [.open, .recordsLost]
        guard allowed.contains(context.node.view.node?.siteAccess), store.startupProposal == nil,
            let site = await context.changes.updateSite({ site, _ in (site, []) }),
            !needsSameRecords || !site.replica.hasUnsyncedPeers,
            site.served != nil || site.localSite != nil || context.releases.hasSiteProblem,
            // A release must not be paired with private pages from another moment.
            await context.settings.store.shared == store.shared
        else { return nil }
        let (settings, sites) = (SettingRegisters(store), SiteRegisters(site))
        let replica = SyncReplica(
            home: homes.own.id, isFollower: homes.own.followsOnly,
            isJoining: settings.isJoining(homes.own),
            registers: settings.registers(where: homes.own.shares).merging(sites.registers) { $1 })
        return Snapshot(replica: replica, site: site, rejectedPrograms: sites.rejectedPrograms, settings: store)
    }

    /// Makes one change of the settings on all nodes. Returns why it failed.
    func submit(
        _ edits: [SettingEdit], from home: Home, serving releases: Set<ReleaseID> = [], endsDamage: Bool = false
    ) async -> String? {
        var proposal = SettingsProposal(edits, source: .command, time: SettingsProposal.now)
        (proposal.author, proposal.acceptsMissingProtection) = (home.origin, endsDamage)
        proposal.authorReleases = Set(releases.map(\.prefix))
        return await context.settings.submit(proposal).problem
    }

    /// Ends the wait for the first copy. If that has replaced damaged settings, the same change closes the releases that
    /// the other homes' `states` don't cover.
    func finishFirstCopy(of own: HomeID, _ local: Snapshot, from home: Home, states: [[SyncKey: SyncEntry]]) async {
        let finish = [SettingRegisters.finishFirstCopy]
        guard local.settings.isDamaged else { return _ = await submit(finish, from: home) }
        let stored = try? await DiskThreads.run { () throws(StoreError) in try context.sites.store.releases }
        guard let stored else { return }
        let unknown = UnknownReleases.find(
            in: local.site, unlisted: local.site.loss == nil ? [] : stored, states: states)
        let closing = ClosedPages(local.settings.values).edits(closingUnknown: unknown, by: "unknown \(own)")
        guard await submit(finish + closing, from: home, endsDamage: true) == nil else { return }
        context.linkHost.reportRecoveredSettings(from: home.origin, hasClosedReleases: !unknown.isEmpty)
    }

    /// Stores a token or a release. A new release must be in the store. Returns why that failed.
    func store(_ update: SyncUpdate, manifest: Manifest?, origin: String) async -> String? {
        if let manifest {
            context.releases.pin(manifest.id)
            do throws(StoreError) {
                try await DiskThreads.run { () throws(StoreError) in
                    context.releases.markRepaired(by: manifest.id)
                    if update.key == .mainSite { try context.releases.stage(manifest, isVerified: false) }
                }
            } catch {
                return "On this node, \(error)"
            }
        }
        let failure = await context.changes.updateSite {
            site, now -> (SiteRegisters.Failure?, [SiteReplication.Action]) in
            do throws(SiteRegisters.Failure) {
                return (nil, try SiteRegisters.store(update, origin: origin, in: &site, at: now))
            } catch {
                return (error, [])
            }
        }
        return switch failure.flatMap({ $0 }) {
        case nil, .outdated: nil
        case .tooManySites:
            "This home has \(HostedSites.maxSites) sites besides the main one already. "
                + "`bramble sites remove` removes one."
        case .outdatedNode: "A node of this home has an earlier version of Bramble. Update it."
        case .tooManyRecords: "The nodes can't keep track of more sites and tokens."
        }
    }

    /// Serves a damaged release again, whose files have come from another home.
    func markRepaired(_ release: ReleaseID) async {
        try? await DiskThreads.run { context.releases.markRepaired(by: release) }
        await context.changes.updateSite { ((), $0.prefetchCompleted(release, at: $1)) }
    }

    /// Publishes the site from this node's folder, unless something has been published meanwhile.
    func publishLocalSite(_ release: PublishedRelease) async {
        context.releases.pin(release.edition.release)
        await context.changes.updateSite { site, now in
            (
                (),
                site.served == nil && site.target == nil
                    ? site.publish(release, stamp: site.clock.logical.stamp(after: []), at: now).actions : []
            )
        }
    }

    /// Writes a shared record if it differs.
    func write<Value>(_ value: Value?, to key: RecordKey<Value>, in snapshot: Snapshot) {
        if snapshot.site.records[key] != value { context.changes.post { $0.write(value, to: key) } }
    }
}
