public import ClusterState
public import Wire

/// Drives the ``RecordReplica``, whose summary and records share the site's status message and state file.
extension SiteReplication {
    /// The shared records.
    public var records: SharedRecords { replica.records }

    /// The summary of this node's records, with what is on its disk.
    public var recordSummary: RecordSummary {
        var summary = replica.summary
        summary.storage = stateWrites.storage
        return summary
    }

    /// Whether the latest write of the state that has ended was a failure.
    public var hasFailedWrite: Bool { stateWrites.hasFailed }

    /// Whether a release that was published or rolled back to here has yet to get its record.
    public var isActivatingOwnRelease: Bool {
        !rollouts.isEmpty || target.map { $0.edition.publisher == node && $0.edition != served } ?? false
    }

    /// Returns the part of a message that may pass between nodes whose settings differ; nil if there is none.
    public func urgentPart(of message: ArraySlice<UInt8>) -> [UInt8]? {
        guard case .records(let batch) = try? SiteMessage(decoding: message),
            batch.lineage.origin == replica.lineage.origin
        else { return nil }
        return batch.urgentPart.map { SiteMessage.records($0).encoded }
    }

    /// Stamps this node's changes.
    public var clock: HybridClock {
        get { replica.clock }
        set { replica.clock = newValue }
    }

    /// Changes shared records on every node.
    public mutating func updateRecords(at now: Instant, _ change: (inout RecordReplica) -> Void) -> [Action] {
        change(&replica)
        return reconcile(at: now)
    }

    /// Resets the replication state after joining the cluster whose newest key has this fingerprint.
    ///
    /// The former cluster's release numbers mean nothing there.
    public mutating func joinCluster(withKey fingerprint: UInt64, at now: Instant) -> [Action] {
        keyFingerprint = fingerprint
        return discardFormerCluster(joining: fingerprint) + reconcile(at: now)
    }

    /// Makes the present records count in place of the lost ones.
    public mutating func endLoss(at now: Instant) -> [Action] {
        loss = nil
        return reconcile(at: now)
    }

    /// Purges old tombstones, and runs anti-entropy with each peer.
    mutating func synchronizeRecords(at now: Instant, into actions: inout [Action]) {
        // A current or unnumbered release may have been published during a partition.
        replica.purgeTombstones { records in
            let kept = ([ReleaseList(records)] + HostedSites(records).lists).flatMap { list in
                list.releases.filter { $0 == list.current || !$0.isDraft && $0.edition.number == 0 }
            }
            return Set(kept.map(ReleaseList.recordName))
        }
        for peer in replica.peerIDs {
            if let origin = replica.synchronize(with: peer, at: now) {
                actions += discardFormerCluster(joining: origin)
            }
        }
    }

    /// Sends the records that the replica has queued.
    mutating func sendRecords(into actions: inout [Action]) {
        actions += replica.takeOutgoing().map { .send(SiteMessage.records($0.batch).encoded, to: $0.peer) }
    }

    /// Purges the entries that are obsolete or beyond the retention limits from all release lists.
    mutating func pruneReleases() {
        for list in [ReleaseList(records)] + HostedSites(records).listsIncludingRemoved {
            var repair = ListRepair(list: list)
            repair.run(
                keeping: lists.hosted.listsIncludingRemoved.first { $0.site == list.site }?.removal, in: &replica)
            replica.purge(repair.list.entriesToPrune.map(ReleaseList.recordName) + repair.list.obsoleteRecordNames)
        }
    }

    /// Discards the former cluster's records and release numbers. The served release becomes the local site.
    private mutating func discardFormerCluster(joining fingerprint: UInt64) -> [Action] {
        guard replica.lineage.origin != 0 || served != nil else { return [] }
        if let served {
            localSite = LocalSite(resolveRelease(served).unnumbered, isPackaged: false)
            localSite?.formerEdition = FormerEdition(origin: replica.lineage.origin, edition: served)
        }
        let listed = releaseList.releases.prefix(ReleaseList.maxUnnumbered).map(\.unnumbered)
        // The new cluster rarely has a site for the same host. If it does, its site wins, because these have no stamp
        // and the lowest number.
        let hosts = lists.hosted.lists.compactMap(\.current).map { $0.renumbered(1, by: NodeID(high: 0, low: 0)) }
        replica.reset(joining: fingerprint, keeping: (listed + hosts).compactMap(ReleaseList.record))
        refreshLists()
        (served, target, targetState, activeFetch, activating) = (nil, nil, .ready, nil, nil)
        return [.report(.joinedCluster)]
    }
}
