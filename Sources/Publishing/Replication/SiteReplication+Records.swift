public import Wire

/// How the nodes come to have the same records.
extension SiteReplication {
    /// Puts content under a name, for every node, or removes what is there.
    public mutating func replicate(_ name: String, _ value: [UInt8]?, at now: Instant) -> [Action] {
        lineage.establishOrigin(from: keyFingerprint)
        guard let record = records.set(name, to: value, by: node) else { return [] }
        return broadcast([record]) + reconcile(at: now)
    }

    /// This node's cluster has joined another one, whose newest key has this mark: what it has published means nothing there.
    public mutating func joinCluster(withKey fingerprint: UInt64, at now: Instant) -> [Action] {
        keyFingerprint = fingerprint
        return discardFormerCluster(joining: fingerprint) + reconcile(at: now)
    }

    /// What is new goes to all at once. Who misses it has other records than this node then, and says so.
    func broadcast(_ records: [SharedRecord]) -> [Action] {
        let messages = SiteMessage.messages(of: records, lineage).map(\.encoded)
        return peers.keys.sorted().flatMap { node in messages.map { .send($0, to: node) } }
    }

    /// Compares the records of all, and sends this node's to those who have others. They do the same.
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
                // It may yet hear that its cluster was absorbed, and this node of the records that count.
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
            // What makes them equal may be on its way.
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

    private static let lineageGracePeriod = Duration.seconds(10)

    /// Gives up the numbers of the former cluster. What this node serves it goes on serving, as a site of its own.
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
        // The other cluster hardly has a site for the same host. If it does, that one counts: its number is no lower.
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
