public import Balancing
public import Wire

/// What a node can do for the floating addresses while another node holds them: the shell finds it out.
public struct SharePart: Hashable, Sendable {
    /// Where packets for it go.
    public var place: SharePlace
    /// How many of the web server's new connections it takes beside the others; nil if it answers them only while it holds the
    /// addresses, and then alone.
    public var weight: UInt8?
    /// Which addresses and ports it answers at (`ShareNote.scope`).
    public var scope: UInt32 = 0
    /// Whether there are services at the floating addresses.
    public var hasServices = false
    /// Those that this node has, each by its port there.
    public var services: [UInt16] = []
    /// Whether it may be answering visitors: it is in service, or has yet to finish.
    public var isBusy = false

    /// A node with this part.
    public init(place: SharePlace, weight: UInt8?) { (self.place, self.weight) = (place, weight) }
}

/// How a node stands with the others that answer for the floating addresses, for status pages.
public struct ShareStatus: Hashable, Sendable {
    /// Who answers for them; nil while nobody but the holder does.
    public let plan: SharePlan?
    /// Whether the network or a firewall drops this node's packets from or to a floating address.
    public let isRefused: Bool
    /// Whether a holder has other addresses or ports in its settings, and so passes nothing on to this node.
    public let differs: Bool
    /// Whether the holders keep all visitors for themselves.
    public let isKeptByHolders: Bool
    /// The other nodes that haven't said that they have answered their last visitor.
    public let busy: Set<NodeID>
}

/// This node's part in answering for the floating addresses, and that of the others.
struct Sharing: Sendable {
    /// What another node says.
    struct Other: Sendable {
        var note: ShareNote
        var heardAt: Instant
        /// Until when it gets no new connections: it has been silent.
        var restsUntil: Instant?
        /// Since when it waits for its place in the ring.
        var waitsSince: Instant?
    }

    /// Whether the network lets this node answer for an address that another one holds.
    struct Trial: Sendable {
        /// A holder has got what this node sent from its address, and its answer has come in for that address.
        var isPassed = false
        /// It got nothing, however often that was tried.
        var isRefused = false
        var tries = 0
        var next = Instant.zero
    }

    var part: SharePart?
    /// What the shell was told last.
    var plan: SharePlan?
    /// What the shell has brought into force last: by this, the node takes packets to the addresses.
    var inForce: SharePlan?
    /// Whether connections to the addresses are under way here that a node on its way out finishes first.
    var isFinishing = false
    var trial = Trial()
    var others: [NodeID: Other] = [:]
    /// What the others were told last, and which of them.
    var told: ShareNote?
    var toldTo: Set<NodeID> = []
    /// When they are told again: a datagram may get lost.
    var tellAt = Instant.zero
    /// When each holder was told last.
    var toldHolders: [NodeID: Instant] = [:]
    /// When the plan may be another without anything happening.
    var planAt: Instant?

    /// Between two notes to everyone that say the same.
    static let interval = Duration.seconds(2)
    /// Who has said nothing for so long takes no connections.
    static let memory = Duration.seconds(7)
    /// Between two notes to a holder, which has to know quickly when a node is gone.
    static let pulse = Duration.milliseconds(50)
    /// Who was silent for too long gets connections again after so long.
    static let rest = Duration.seconds(1)
    /// The holder is asked so often, with so much time between.
    static let mostTries = 20
    static let trialPause = Duration.milliseconds(300)
    /// What works is tried again after so long: somebody may turn a firewall on.
    static let trust = Duration.seconds(5)
    /// A network that refuses may be another one later, and a holder that didn't answer may have had other things to do.
    static let refusalMemory = Duration.seconds(10)
    /// Two parts of a cluster that meet again wait for each other: not for ever.
    static let mostWaiting = Duration.seconds(3)
    /// The services of a node whose daemon has died are looked for there for so long: systemd starts it again.
    static let grace = Duration.seconds(10)

    /// Another node says how it stands. `patience` is how long a holder waits for that; nil for who holds nothing.
    mutating func heard(_ note: ShareNote, from node: NodeID, patience: Duration?, at now: Instant) {
        var other = Other(note: note, heardAt: now, waitsSince: others[node]?.waitsSince)
        if let before = others[node] {
            let wasSilent =
                before.note.weight > 0 && (patience.map { before.heardAt.advanced(by: $0) <= now } ?? false)
            let stillRests = before.restsUntil.map { $0 > now && $0 < .forever } ?? false
            other.restsUntil = wasSilent ? now.advanced(by: Self.rest) : stillRests ? before.restsUntil : nil
        }
        others[node] = other
    }

    /// This node holds an address from now on. All others have yet to show that they are there, and who had it before is not
    /// believed in until it does.
    mutating func leads(after former: NodeID?, at now: Instant) {
        for (node, other) in others where other.heardAt.advanced(by: Self.memory) > now {
            others[node]?.heardAt = now
            if node == former { others[node]?.restsUntil = .forever }
        }
    }

    /// Whether another node may have its place in the ring, and else when it may in any case. `there`: who has one already.
    ///
    /// It must know all of them. Else it would not lead what it doesn't know to all of them, and then end a connection that one
    /// of them has.
    mutating func hasPlace(_ node: NodeID, besides there: [NodeID], at now: Instant) -> (
        hasPlace: Bool, until: Instant?
    ) {
        guard let other = others[node], other.note.isSharing else { return (false, nil) }
        let since = other.waitsSince ?? now
        let end = since.advanced(by: Self.mostWaiting)
        let knowsAll = there.allSatisfy { other.note.known.contains(ShareNote.mark(of: $0)) }
        guard there.contains(node) || knowsAll || end <= now else {
            others[node]?.waitsSince = since
            return (false, end)
        }
        others[node]?.waitsSince = nil
        return (true, nil)
    }

    /// How many new connections another node takes now, and when that may change by itself.
    func weight(of other: Other, patience: Duration?, at now: Instant) -> (weight: UInt8, until: Instant?) {
        guard other.note.isSharing, other.note.weight > 0 else { return (0, nil) }
        if let rest = other.restsUntil, rest > now { return (0, rest) }
        let silentAt = other.heardAt.advanced(by: patience ?? Self.memory)
        return silentAt <= now ? (0, nil) : (other.note.weight, silentAt)
    }
}

extension Instant {
    fileprivate static let forever = Instant(nanoseconds: .max)
}
