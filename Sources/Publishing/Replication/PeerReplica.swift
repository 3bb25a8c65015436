internal import Releases
public import Wire

/// A member that is present and shares its site, as the cluster's members tell of it.
public struct SiteMember: Hashable, Sendable {
    /// Which run of which node.
    public let session: Session
    /// Whether it answers; one that may be dying is not waited for.
    public var isAlive: Bool

    /// A member.
    public init(_ session: Session, isAlive: Bool) { (self.session, self.isAlive) = (session, isAlive) }
}

/// What is known of another member, and what it knows.
struct KnownNode: Hashable, Sendable {
    var member: SiteMember
    /// Since when it has been there.
    let since: Instant
    /// What it has said last; nil before its first word.
    var standing: Standing?
    /// The number of its last word.
    var heard: UInt32 = 0
    /// The last word of this node that it has heard.
    var knows: UInt32 = 0
    /// When to say it again.
    var speakAt: Instant?
    var pause = Self.shortestPause
    /// When to send it this node's records, because its own are others.
    var recordsAt: Instant?
    var recordsPause = Self.shortestPause
    /// When it last came further with a release than it ever was.
    var movedAt: Instant
    /// The least that it lacked of its goal.
    private var leastMissing = UInt64.max
    /// Since when its records have come from nowhere that is known here.
    var strangeSince: Instant?

    static let shortestPause = Duration.milliseconds(60)
    static let longestPause = Duration.seconds(20)

    init(_ member: SiteMember, at now: Instant) {
        (self.member, since, movedAt, speakAt) = (member, now, now, now)
    }

    /// There is something that it does not know.
    mutating func hasNews(at now: Instant) { (speakAt, pause) = (now, Self.shortestPause) }

    /// It has the same records as this node.
    mutating func agrees() { (recordsAt, recordsPause) = (nil, Self.shortestPause) }

    /// It has said how it stands with it.
    mutating func learn(_ new: Standing, at now: Instant) {
        let before = standing
        standing = new
        if before?.goal != new.goal || before?.served != new.served {
            (movedAt, leastMissing) = (now, .max)
        }
        // One that tries again and again comes no further.
        if case .missing(let bytes) = new.progress, bytes < leastMissing { (movedAt, leastMissing) = (now, bytes) }
        if new.progress == .ready, before?.progress != .ready { movedAt = now }
    }
}

extension SiteAgreement {
    /// Who is present besides this node, and who has the floating address.
    public mutating func update(members: [SiteMember], leader: NodeID?, at now: Instant) -> [Action] {
        var next: [NodeID: KnownNode] = [:]
        for member in members {
            if var known = peers[member.session.node], known.member.session == member.session {
                known.member = member
                next[member.session.node] = known
            } else {
                next[member.session.node] = KnownNode(member, at: now)
            }
        }
        guard next != peers || leader != self.leader else { return [] }
        (peers, self.leader) = (next, leader)
        return settle(at: now)
    }

    /// A member's message, without its kind. Bytes that make no sense change nothing.
    public mutating func receive(
        _ payload: ArraySlice<UInt8>, from sender: Session, at now: Instant
    ) throws(DecodeError) -> [Action] {
        guard let message = try SiteMessage(decoding: payload) else { return [] }
        // One that membership does not know yet says it again.
        guard var peer = peers[sender.node], peer.member.session == sender else { return [] }
        switch message {
        case .standing(let standing, let number, let heard, let wantsAnswer):
            peer.knows = max(peer.knows, heard)
            if number > peer.heard {
                peer.heard = number
                peer.learn(standing, at: now)
            }
            if wantsAnswer { peer.speakAt = now }
            peers[sender.node] = peer
        case .records(let records, let lineage):
            guard self.lineage.verdict(on: lineage) == .same else { return [] }
            self.lineage.learn(lineage)
            let before = listed
            let isNews = records.reduce(false) { isNews, record in self.records.merge(record) || isNews }
            guard isNews else { break }
            self.records.shortenReleases()
            return clear(before) + settle(at: now)
        }
        return settle(at: now)
    }

    /// Those who share this cluster's numbers, with what they have said.
    var standings: [(node: NodeID, peer: KnownNode, standing: Standing)] {
        peers.compactMap { node, peer in
            guard let standing = peer.standing, lineage.verdict(on: standing.lineage) == .same else { return nil }
            return (node, peer, standing)
        }.sorted { $0.node < $1.node }
    }

    // MARK: - What this node says

    var standing: Standing {
        let progress: Standing.Progress =
            switch stage {
            case .fetching(let missing): .missing(missing ?? .max)
            case .noting: .missing(0)
            case .ready: .ready
            case .stuck(let problem, _): .stuck(problem)
            }
        return Standing(
            lineage: lineage, records: records.mark, served: served, goal: goal, progress: progress,
            own: served == nil ? own : nil,
            held: Standing.beginnings(of: list.releases.map(\.edition.release).filter { held.contains($0) }),
            crowded: Array(
                Standing.beginnings(of: collecting.failures.filter { $0.value.problem == .noSpace }.map(\.key))
                    .prefix(Standing.mostBeginnings)),
            hosted: Array(
                Standing.beginnings(
                    of: hosted.sites.lists.flatMap(\.releases).map(\.edition.release).filter { held.contains($0) }
                ).prefix(Standing.mostHosted)), horizon: removals.list.horizon)
    }

    /// Says what is new to everybody, and again to those who have not heard it.
    mutating func speak(at now: Instant, into actions: inout [Action]) {
        let current = standing
        if current != told || toldNumber == 0 {
            told = current
            toldNumber += 1
            for node in peers.keys { peers[node]?.hasNews(at: now) }
        }
        for (node, peer) in peers.sorted(by: { $0.key < $1.key }) {
            guard let due = peer.speakAt, due <= now else { continue }
            let isSure = peer.knows >= toldNumber
            let message = SiteMessage.standing(
                current, number: toldNumber, heard: peer.heard, wantsAnswer: !isSure)
            actions.append(.send(message.encoded, to: node))
            peers[node]?.speakAt = isSure ? nil : now.advanced(by: peer.pause)
            peers[node]?.pause = min(peer.pause + peer.pause, KnownNode.longestPause)
        }
    }
}
