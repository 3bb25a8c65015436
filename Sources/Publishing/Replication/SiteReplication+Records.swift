public import Wire

/// Replication of the shared records: each write is broadcast, and anti-entropy repairs what was lost.
extension SiteReplication {
    /// Writes a record on every node, or deletes it if `value` is nil.
    public mutating func replicate(_ name: String, _ value: [UInt8]?, at now: Instant) -> [Action] {
        lineage.establishOrigin(from: keyFingerprint)
        guard let record = records.set(name, to: value, by: node) else { return [] }
        return broadcast([record]) + reconcile(at: now)
    }

    /// Resets the replication state after joining the cluster whose newest key has this fingerprint.
    ///
    /// The former cluster's release numbers mean nothing there.
    public mutating func joinCluster(withKey fingerprint: UInt64, at now: Instant) -> [Action] {
        keyFingerprint = fingerprint
        return discardFormerCluster(joining: fingerprint) + reconcile(at: now)
    }

    /// Sends changed records to all peers at once. A peer that misses them reports a different digest, which triggers
    /// anti-entropy.
    func broadcast(_ records: [SharedRecord]) -> [Action] {
        let messages = SiteMessage.messages(of: records, lineage).map(\.encoded)
        return peers.keys.sorted().flatMap { node in messages.map { .send($0, to: node) } }
    }

    /// Compares lineages and digests, and sends all records to each peer whose digest differs. The peers do the same.
    mutating func runAntiEntropy(at now: Instant, into actions: inout [Action]) {
        for (node, peer) in peers.sorted(by: { $0.key < $1.key }) {
            guard let status = peer.status else { continue }
            switch lineage.relation(to: status.lineage) {
            case .compatible:
                lineage.adopt(status.lineage)
                peers[node]?.incompatibleSince = nil
            case .localAbsorbed: actions += discardFormerCluster(joining: status.lineage.origin)
            case .peerAbsorbed, .diverged:
                peers[node]?.cancelSync()
                let since = peer.incompatibleSince ?? now
                peers[node]?.incompatibleSince = since
                // The peer may yet learn that its cluster was absorbed, or this node may receive the records that
                // count.
                let end = since.advanced(by: Self.lineageGracePeriod)
                guard end <= now else {
                    scheduleReconcile(at: end)
                    continue
                }
                if lineage.origin == 0 {
                    lineage.restoreOrigin(status.lineage.origin)
                } else if lineage.relation(to: status.lineage) == .diverged {
                    lineage.merge(with: status.lineage)
                }
                continue
            }
            guard status.recordsDigest != records.digest else {
                peers[node]?.cancelSync()
                continue
            }
            // Wait briefly, because the missing records may be in flight.
            let due = peer.syncDueAt ?? now.advanced(by: PeerReplica.minBackoff)
            peers[node]?.syncDueAt = due
            guard due <= now else { continue }
            for message in SiteMessage.messages(of: records.all, lineage) {
                actions.append(.send(message.encoded, to: node))
            }
            peers[node]?.syncDueAt = now.advanced(by: peer.syncBackoff)
            peers[node]?.syncBackoff = min(peer.syncBackoff + peer.syncBackoff, PeerReplica.maxBackoff)
        }
    }

    /// How long a peer's lineage may stay incompatible before this node restores or merges the origin.
    private static let lineageGracePeriod = Duration.seconds(10)

    /// Discards the former cluster's records and release numbers. The served release becomes the local site.
    private mutating func discardFormerCluster(joining fingerprint: UInt64) -> [Action] {
        guard lineage.origin != 0 || served != nil else { return [] }
        if let served {
            localSite = LocalSite(resolveRelease(served).unnumbered, isPackaged: false)
            localSite?.formerEdition = FormerEdition(origin: lineage.origin, edition: served)
        }
        lineage.markAbsorbed(by: fingerprint)
        let listed = releaseList.releases.prefix(ReleaseList.maxUnnumbered)
        let hosts = hosted.sites.lists.compactMap(\.current)
        records = SharedRecords()
        for release in listed { if let record = ReleaseList.record(of: release.unnumbered) { records.merge(record) } }
        // The new cluster rarely has a site for the same host. If it does, its site wins, because its number is no
        // lower.
        for site in hosts {
            if let record = ReleaseList.record(of: site.renumbered(1, by: NodeID(high: 0, low: 0))) {
                records.merge(record)
            }
        }
        refreshHostedSites()
        (served, target, targetState, activeFetch, activating) = (nil, nil, .ready, nil, nil)
        return [.report(.joinedCluster)]
    }
}
