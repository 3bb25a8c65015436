public import Wire

extension Pairing {
    /// Pairing timers and limits.
    public struct Configuration: Hashable, Sendable {
        /// How long a group stays open after the last node joined.
        public var window = Duration.seconds(180)
        /// The maximum time that a group stays open, even if nodes keep joining.
        public var maxWindow = Duration.seconds(1800)
        /// The time between two announcements of an open node.
        public var announceInterval = Duration.seconds(1)
        /// The time between two announcements of a node that requests admission.
        public var requestInterval = Duration.seconds(5)
        /// The minimum time between two offers to one node.
        public var minOfferInterval = Duration.milliseconds(500)
        /// How long a silent candidate is kept.
        public var candidateTimeout = Duration.seconds(60)
        /// The minimum time that a node stays open after switching groups, so that its former peers can follow.
        public var followGracePeriod = Duration.seconds(10)
        /// The maximum number of candidates, and of verified peers.
        public var maxCandidates = 64

        /// Creates the default configuration.
        public init() {}
    }

    /// A side effect for the node to perform, in order.
    public enum Action: Hashable, Sendable {
        /// Send to this address.
        case send([UInt8], to: SocketAddress)
        /// Send to this address once all pending writes are on disk.
        case sendAfterStore([UInt8], to: SocketAddress)
        /// Broadcast on every interface.
        case broadcast([UInt8])
        /// Replace the pairing record on disk.
        case store(PairingRecord)
        /// Switch to the offer's key. With `bringsMembers` (an operator's request), this node's peers follow and their
        /// keys stay valid. Otherwise no other key is accepted, and former peers find the open group themselves.
        case useKey(PairingOffer, bringsMembers: Bool)
        /// Send a sealed `pairingComplete` message to the member at this address, or to all members if nil.
        case sendComplete(to: SocketAddress?)
        /// Log an event for the operator.
        case log(PairingEvent)
    }
}
