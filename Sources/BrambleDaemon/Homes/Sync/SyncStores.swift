internal import ClusterState
internal import HomeLink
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

        /// The site from this node's folder, while nothing is published. The welcome page doesn't count.
        var unpublishedSite: PublishedRelease? {
            site.served == nil && site.target == nil && site.localSite?.isPackaged == false
                ? site.localSite?.release : nil
        }
    }

    let settings: SettingsService
    let releaseManager: ReleaseManager
    let mailbox: Mailbox
    let daemonState: DaemonState

    /// Returns this home's state; nil while this node lacks what the other nodes have, or the settings are changing.
    /// - Parameter needsSameRecords: Whether to wait until the records of all nodes are equal.
    func read(_ homes: LinkedHomes, needsSameRecords: Bool) async -> Snapshot? {
        let store = await settings.store
        guard [.open, .recordsLost].contains(daemonState.snapshot.node?.siteAccess), store.startupProposal == nil,
            let site = await mailbox.updateSite({ site, _ in (site, []) }),
            !needsSameRecords || !site.replica.hasUnsyncedPeers,
            site.served != nil || site.localSite != nil || daemonState.snapshot.siteProblem != nil,
            // A release must not be paired with private pages from another moment.
            await settings.store.shared == store.shared
        else { return nil }
        let (settings, sites) = (SettingRegisters(store), SiteRegisters(site))
        let replica = SyncReplica(
            home: homes.own.id, isFollower: homes.own.followsOnly,
            isJoining: settings.isJoining(homes.own),
            registers: settings.registers(where: homes.own.shares).merging(sites.registers) { $1 })
        return Snapshot(replica: replica, site: site, rejectedPrograms: sites.rejectedPrograms)
    }

    /// Makes one change of the settings on all nodes. Returns why it failed.
    func submit(_ edits: [SettingEdit], from home: Home) async -> String? {
        var proposal = SettingsProposal(edits, source: .command, time: SettingsProposal.now)
        proposal.author = home.origin
        return await settings.submit(proposal).problem
    }

    /// Stores a token or a release. A new release must be in the store. Returns why that failed.
    func store(_ update: SyncUpdate, manifest: Manifest?, origin: String) async -> String? {
        if let manifest {
            releaseManager.pin(manifest.id)
            do throws(StoreError) {
                try await DiskThreads.run { () throws(StoreError) in
                    releaseManager.markRepaired(by: manifest.id)
                    if update.key == .mainSite { try releaseManager.stage(manifest) }
                }
            } catch {
                return "On this node, \(error)"
            }
        }
        let failure = await mailbox.updateSite { site, now -> (SiteRegisters.Failure?, [SiteReplication.Action]) in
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
        try? await DiskThreads.run { releaseManager.markRepaired(by: release) }
        await mailbox.updateSite { ((), $0.prefetchCompleted(release, at: $1)) }
    }

    /// Publishes the site from this node's folder, unless something has been published meanwhile.
    func publishLocalSite(_ release: PublishedRelease) async {
        releaseManager.pin(release.edition.release)
        await mailbox.updateSite { site, now in
            (
                (),
                site.served == nil && site.target == nil
                    ? site.publish(release, stamp: site.clock.logical.stamp(after: []), at: now).actions : []
            )
        }
    }

    /// Writes a shared record if it differs.
    func write<Value>(_ value: Value?, to key: RecordKey<Value>, in snapshot: Snapshot) {
        if snapshot.site.records[key] != value { mailbox.post(.updateRecords { $0.write(value, to: key) }) }
    }
}
