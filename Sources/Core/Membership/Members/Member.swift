public import Wire

/// A node as the membership protocol sees it.
public struct Member: Sendable, Equatable, Identifiable {
    /// A member's SWIM state. At equal incarnation, a later case overrides an earlier one.
    public enum State: UInt8, Sendable, CaseIterable, Comparable {
        /// The member responds to probes.
        case alive
        /// The member failed a probe and still has time to refute.
        case suspect
        /// The member did not refute before the suspicion timeout.
        case dead
        /// The member left gracefully.
        case left

        /// Whether `right` overrides `left` at equal incarnation.
        public static func < (left: State, right: State) -> Bool { left.rawValue < right.rawValue }

        /// Whether the member is alive or suspect, and so still receives probes and gossip.
        public var isPresent: Bool { self <= .suspect }
    }

    /// The member's node ID and current run.
    public var session: Session
    /// The member's gossip address. Nil for the local node until a peer reports the address that it sees.
    public var address: SocketAddress?
    /// The member's state in our view.
    public var state: State
    /// The incarnation that `state` refers to.
    public var incarnation: Incarnation
    /// The metadata that the member publishes.
    public var info: MemberInfo
    /// When the member entered `state`, by the local clock.
    public var since: Instant

    /// The node ID.
    public var id: NodeID { session.node }

    /// Creates a member.
    public init(
        session: Session, address: SocketAddress?, state: State, incarnation: Incarnation, info: MemberInfo,
        since: Instant
    ) {
        self.session = session
        self.address = address
        self.state = state
        self.incarnation = incarnation
        self.info = info
        self.since = since
    }
}

/// A SWIM incarnation number: orders the updates about one node by session, then by a counter that only that node
/// increments.
///
/// A restarted node's first update therefore overrides its own death. The salt only breaks ties between machines cloned
/// from one SD card, so that all nodes decide alike.
public struct Incarnation: Sendable, Hashable, Comparable, CustomStringConvertible {
    /// The boot counter of the node's session.
    public var bootCounter: UInt64
    /// The salt of the node's session.
    public var salt: UInt64
    /// How often the node has refuted a suspicion or changed its metadata in this session.
    public var counter: UInt32

    /// Creates an incarnation from its parts.
    public init(bootCounter: UInt64, salt: UInt64, counter: UInt32) {
        self.bootCounter = bootCounter
        self.salt = salt
        self.counter = counter
    }

    /// Whether `right` is newer than `left`.
    public static func < (left: Incarnation, right: Incarnation) -> Bool {
        (left.bootCounter, left.salt, left.counter) < (right.bootCounter, right.salt, right.counter)
    }

    /// The boot counter and the counter: `7.2`.
    public var description: String { "\(bootCounter).\(counter)" }
}
