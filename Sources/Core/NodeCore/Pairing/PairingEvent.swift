public import Wire

extension Pairing {
    /// Another node, as it announces itself from one address.
    public struct Candidate: Hashable, Sendable {
        /// The node's public key.
        public let key: PairingPublicKey
        /// The source address of its announcements.
        public let address: SocketAddress
        /// The node's display name, unauthenticated.
        public private(set) var name: String
        /// The group that the node claims to be in.
        public internal(set) var group: UInt64
        /// Whether the node's pairing window is open, so that its group can merge with another without `bramble admit`.
        public private(set) var isOpen: Bool
        /// Whether the node's group counts as an existing cluster: open groups join it, but it joins none
        /// automatically.
        public private(set) var isEstablished: Bool
        /// Whether the node accepts an admission offer.
        public private(set) var requestsAdmission: Bool
        /// Whether the node says that it has private pages. An older version never does.
        public private(set) var hasPrivatePages: Bool
        /// Set while the node says that its button was pressed. An older version never does.
        var buttonMark: ButtonMark?
        /// When its last announcement arrived.
        public private(set) var lastSeenAt: Instant
        /// The nonce that offers to this node must echo.
        private(set) var nonce: PairingNonce
        /// The nonce of the last offer to this node, until it responds.
        var offerNonce: PairingNonce?
        var offeredAt: Instant?
        /// Whether the last announcement has been answered. Each gets at most one offer.
        var isAnswered = false
        /// Whether an earlier announcement requested admission.
        private(set) var hasRequestedAdmission = false

        init(
            key: PairingPublicKey, _ announcement: PairingMessage.Announcement, _ nonce: PairingNonce,
            _ address: SocketAddress, at now: Instant
        ) {
            (self.key, self.nonce, self.address, lastSeenAt) = (key, nonce, address, now)
            (name, group) = (announcement.name, announcement.group)
            (isOpen, isEstablished) = (announcement.isOpen, announcement.isEstablished)
            (requestsAdmission, hasPrivatePages) = (announcement.requestsAdmission, announcement.hasPrivatePages)
        }

        /// Replaces the announced values with newer ones, keeping the pending offer.
        mutating func update(by newer: Candidate) {
            var next = newer
            (next.offerNonce, next.offeredAt) = (offerNonce, offeredAt)
            next.hasRequestedAdmission = hasRequestedAdmission || requestsAdmission
            self = next
        }
    }
}

/// A log event about pairing.
public enum PairingEvent: Hashable, Sendable {
    /// Another node has joined. `count` is the new group size.
    case nodeJoined(Pairing.Candidate, count: Int)
    /// This node has joined another group.
    case joinedGroup(UInt64)
    /// The pairing window has closed. `isAlone` is true if no other node was found.
    case closed(isAlone: Bool)
    /// The pairing window has been reopened, so nodes without a key can join again.
    case opened
    /// A node requests admission.
    case admissionRequested(Pairing.Candidate)
    /// The other cluster offered a key that this cluster has dropped.
    case droppedKeyOffered
    /// The pairing record could not be written to disk.
    case notStored

    /// The log level.
    var level: Event.Level {
        switch self {
        case .admissionRequested, .droppedKeyOffered, .notStored: .warning
        case .nodeJoined, .joinedGroup, .closed, .opened: .notice
        }
    }

    /// The log message.
    public var text: String {
        switch self {
        case .nodeJoined(let other, let count):
            "pairing: \(other.name) (\(other.key.fingerprint)) has joined; there are \(count) nodes now"
        case .joinedGroup: "pairing: this node has joined other nodes and now has their key"
        case .closed(true):
            "pairing is over: no other node was found. To add this node to a cluster, run `bramble admit` there"
        case .closed(false): "pairing is over. To let in another node, run `bramble admit`"
        case .opened: "pairing: nodes without a key can join again"
        case .droppedKeyOffered:
            "this node can't join the other cluster, which uses a key that was dropped here. Nothing has changed. Run "
                + "`bramble key rotate` there, then join again"
        case .notStored:
            "the result of pairing couldn't be written to the disk, so a restart would undo it. This node keeps "
                + "trying; if it has just joined other nodes, it lets nobody in and doesn't count as paired until "
                + "then. Free some space in the [node] data directory"
        case .admissionRequested(let other):
            "\(other.name) at \(other.address.ip) wants to join. If it's yours, run: "
                + "bramble admit \(other.key.fingerprint)"
        }
    }
}

/// Why a pairing datagram was ignored.
public enum PairingIgnoreReason: String, Hashable, Sendable, CaseIterable {
    /// The datagram cannot be decoded.
    case malformed
    /// The datagram is this node's own broadcast.
    case ownEcho
    /// The datagram is for another node, or for an earlier run of this one.
    case notForUs
    /// The datagram fails authentication.
    case forged
    /// The offer comes from a group that this node does not join.
    case notWanted
    /// The rate limit is exceeded, or the candidate table is full.
    case tooMany
    /// The sender's public key is weak: it yields the same shared secret with every private key.
    case badKey
}
