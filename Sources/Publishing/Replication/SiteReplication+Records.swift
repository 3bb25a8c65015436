public import Wire

/// How the nodes come to have the same records.
extension SiteAgreement {
    /// Puts content under a name, for every node, or removes what is there.
    public mutating func share(_ name: String, _ value: [UInt8]?, at now: Instant) -> [Action] {
        lineage.begin(under: keyMark)
        guard let record = records.set(name, to: value, by: node) else { return [] }
        return hand([record]) + settle(at: now)
    }

    /// This node's cluster has joined another one, whose newest key has this mark: what it has published means nothing there.
    public mutating func leave(for mark: UInt64, at now: Instant) -> [Action] {
        keyMark = mark
        return leave(for: mark) + settle(at: now)
    }

    /// What is new goes to all at once. Who misses it has other records than this node then, and says so.
    func hand(_ records: [SharedRecord]) -> [Action] {
        let messages = SiteMessage.messages(of: records, lineage).map(\.encoded)
        return peers.keys.sorted().flatMap { node in messages.map { .send($0, to: node) } }
    }

    /// Compares the records of all, and sends this node's to those who have others. They do the same.
    mutating func compareRecords(at now: Instant, into actions: inout [Action]) {
        for (node, peer) in peers.sorted(by: { $0.key < $1.key }) {
            guard let standing = peer.standing else { continue }
            switch lineage.verdict(on: standing.lineage) {
            case .same:
                lineage.learn(standing.lineage)
                peers[node]?.strangeSince = nil
            case .yields: actions += leave(for: standing.lineage.origin)
            case .isAhead, .strange:
                peers[node]?.agrees()
                let since = peer.strangeSince ?? now
                peers[node]?.strangeSince = since
                // It may yet hear that its cluster was absorbed, and this node of the records that count.
                let end = since.advanced(by: Self.strangeTime)
                guard end <= now else {
                    look(at: end)
                    continue
                }
                if lineage.origin == 0 {
                    lineage.takeBack(standing.lineage.origin)
                } else if lineage.verdict(on: standing.lineage) == .strange {
                    lineage.unite(with: standing.lineage)
                }
                continue
            }
            guard standing.records != records.mark else {
                peers[node]?.agrees()
                continue
            }
            // What makes them equal may be on its way.
            let due = peer.recordsAt ?? now.advanced(by: KnownNode.shortestPause)
            peers[node]?.recordsAt = due
            guard due <= now else { continue }
            for message in SiteMessage.messages(of: records.all, lineage) {
                actions.append(.send(message.encoded, to: node))
            }
            peers[node]?.recordsAt = now.advanced(by: peer.recordsPause)
            peers[node]?.recordsPause = min(peer.recordsPause + peer.recordsPause, KnownNode.longestPause)
        }
    }

    private static let strangeTime = Duration.seconds(10)

    /// Gives up the numbers of the former cluster. What this node serves it goes on serving, as a site of its own.
    private mutating func leave(for mark: UInt64) -> [Action] {
        guard lineage.origin != 0 || served != nil else { return [] }
        if let served {
            own = OwnSite(known(served).brought, isPackaged: false)
            own?.former = FormerEdition(origin: lineage.origin, edition: served)
        }
        lineage.leave(for: mark)
        let listed = list.releases.prefix(ReleaseList.brought)
        let hosts = hosted.sites.lists.compactMap(\.current)
        records = SharedRecords()
        for release in listed { if let record = ReleaseList.record(of: release.brought) { records.merge(record) } }
        // The other cluster hardly has a site for the same host. If it does, that one counts: its number is no lower.
        for site in hosts {
            if let record = ReleaseList.record(of: site.renumbered(1, by: NodeID(high: 0, low: 0))) {
                records.merge(record)
            }
        }
        readHostedSites()
        (served, goal, stage, fetching, switchingTo) = (nil, nil, .ready, nil, nil)
        return [.tell(.joined)]
    }
}
