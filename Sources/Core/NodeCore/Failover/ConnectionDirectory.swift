internal import Balancing
internal import Wire

/// The long-lived client connections of all nodes, and the schedule on which a lost node's clients are tickled.
///
/// A client that only listens sends nothing, so it never finds out that its node is gone. A *tickle ACK* has wrong
/// sequence numbers, and makes the client answer with the right ones. That answer finds no connection, and gets a reset.
/// If the node is alive after all, the answer reaches it and nothing happens. The technique is from Samba's CTDB.
struct ConnectionDirectory: Sendable {
    private struct Tickle: Sendable {
        let node: NodeID
        var round = 0
        /// Nil after the last round.
        var dueAt: Instant?
    }

    private var ownPages = ConnectionPage.pages(of: [])
    private var resendAt: Instant?
    /// The pages that aren't empty, by node and index.
    private var peerPages: [NodeID: [Int: (page: ConnectionPage, receivedAt: Instant)]] = [:]
    private var tickles: [Tickle] = []
    private var nextExpiryAt = Instant.zero

    /// How often unchanged pages are sent again, for lost datagrams and new members.
    private static let resendInterval = Duration.seconds(3)
    /// How long a page is kept without a new copy.
    private static let lifetime = Duration.seconds(30)
    /// How long the first round waits for all nodes to take the lost one out of their ring.
    private static let maxRingDelay = Duration.milliseconds(300)
    /// The pauses before the later rounds. Linux answers one such ACK in 500 ms. Members of earlier versions keep the lost
    /// node in their ring for a second or two.
    private static let pauses: [Duration] = [.milliseconds(600), .milliseconds(2000)]

    var nextDeadline: Instant? {
        tickles.reduce(resendAt) { next, tickle in tickle.dueAt.map { min(next ?? $0, $0) } ?? next }
    }

    /// Replaces this node's list, and returns the pages that have changed.
    mutating func update(own pages: [ConnectionPage], at now: Instant) -> [ConnectionPage] {
        let changed = zip(pages, ownPages).filter { $0 != $1 }.map(\.0)
        ownPages = pages
        resendAt = pages.allSatisfy(\.isEmpty) ? nil : resendAt ?? now.advanced(by: Self.resendInterval)
        return changed
    }

    /// Returns the pages that are due to be sent again.
    mutating func takePagesToResend(at now: Instant) -> [ConnectionPage] {
        guard let due = resendAt, due <= now else { return [] }
        resendAt = now.advanced(by: Self.resendInterval)
        return ownPages.filter { !$0.isEmpty }
    }

    mutating func receive(_ page: ConnectionPage, from node: NodeID, at now: Instant) {
        peerPages[node, default: [:]][page.index] = page.isEmpty ? nil : (page, now)
    }

    /// Forgets the old pages, except those of nodes that may yet turn out to be lost.
    mutating func expirePages(at now: Instant, keeping isKept: (NodeID) -> Bool) {
        guard !peerPages.isEmpty, nextExpiryAt <= now else { return }
        nextExpiryAt = now.advanced(by: Self.resendInterval)
        for (node, pages) in peerPages where !isKept(node) {
            let recent = pages.filter { now < $0.value.receivedAt.advanced(by: Self.lifetime) }
            peerPages[node] = recent.isEmpty ? nil : recent
        }
    }

    /// Returns the rounds of tickles that are due for the `lost` nodes.
    mutating func takeTickles(
        for lost: [NodeID], at now: Instant, isOutOfRing: (NodeID) -> Bool
    ) -> [(node: NodeID, connections: [ClientConnection], isRepeat: Bool)] {
        guard !lost.isEmpty || !tickles.isEmpty else { return [] }
        tickles = lost.map { node in
            tickles.first { $0.node == node } ?? Tickle(node: node, dueAt: now.advanced(by: Self.maxRingDelay))
        }
        return tickles.indices.compactMap { index in
            let (node, round) = (tickles[index].node, tickles[index].round)
            guard let due = tickles[index].dueAt, due <= now || round == 0 && isOutOfRing(node) else { return nil }
            tickles[index].dueAt = round < Self.pauses.count ? now.advanced(by: Self.pauses[round]) : nil
            tickles[index].round += 1
            let pages = (peerPages[node] ?? [:]).values.map(\.page).sorted { $0.index < $1.index }
            return (node, pages.flatMap { (try? $0.connections()) ?? [] }, round > 0)
        }
    }
}
