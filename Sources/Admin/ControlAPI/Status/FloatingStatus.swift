internal import Wire

/// A floating address as one node sees it.
public struct FloatingStatus: Codable, Hashable, Sendable {
    /// The VRRP states (RFC 9568 §6.4).
    public enum State: String, CaseIterable, Codable, Sendable {
        case initialize = "Initialize"
        case backup = "Backup"
        case active = "Active"
    }

    /// A VRRP state transition.
    public struct Transition: Codable, Hashable, Sendable {
        /// The previous state.
        public var from: State
        /// The new state.
        public var to: State
        /// The user-facing reason.
        public var reason: String
        /// The time since the transition, in seconds.
        public var agoSeconds: UInt64

        /// Creates a transition.
        public init(
            from: State, to: State, reason: String, agoSeconds: UInt64
        ) {
            self.from = from
            self.to = to
            self.reason = reason
            self.agoSeconds = agoSeconds
        }

        enum CodingKeys: String, CodingKey {
            case from, to, reason
            case agoSeconds = "ago_seconds"
        }
    }

    /// The floating address.
    public var address: String
    /// The VRID of the address's virtual router (RFC 9568 §5.2.3).
    public var routerID: UInt8
    /// This node's VRRP state for the address.
    public var state: State
    /// The ID of the node that holds the address; nil if no advertisements arrive from one.
    public var holderID: String?
    /// The holder's name.
    public var holderName: String?
    /// The holder's own address if it isn't a known member, which happens in standard mode.
    public var holderAddress: String?
    /// This node's current VRRP priority for the address.
    public var priority: UInt8
    /// The time between advertisements, in milliseconds.
    public var intervalMilliseconds: UInt32
    /// This node's recent state transitions, newest last.
    public var transitions: [Transition]

    /// Creates a floating address status.
    public init(
        address: String, routerID: UInt8, state: State, holderID: String? = nil, holderName: String? = nil,
        holderAddress: String? = nil, priority: UInt8, intervalMilliseconds: UInt32, transitions: [Transition]
    ) {
        self.address = address
        self.routerID = routerID
        self.state = state
        self.holderID = holderID
        self.holderName = holderName
        self.holderAddress = holderAddress
        self.priority = priority
        self.intervalMilliseconds = intervalMilliseconds
        self.transitions = transitions
    }

    /// Whether any router in the group is known to hold the address.
    public var isHeld: Bool { holderID != nil || holderAddress != nil }

    /// Returns whether `text` is this address in any notation.
    public func hasAddress(_ text: String) -> Bool { IPAddress(text).map { $0 == IPAddress(address) } ?? false }

    enum CodingKeys: String, CodingKey {
        case address, state, priority, transitions
        case routerID = "router_id"
        case holderID = "holder_id"
        case holderName = "holder_name"
        case holderAddress = "holder_address"
        case intervalMilliseconds = "interval_milliseconds"
    }
}
