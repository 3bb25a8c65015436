public import Wire

extension Pairing {
    /// Another node, as it presents itself from one address.
    public struct Candidate: Hashable, Sendable {
        /// What it is known by.
        public let key: PairingPublicKey
        /// Where it was heard.
        public let address: SocketAddress
        /// Its name for people. Nothing proves it.
        public private(set) var name: String
        /// The group that it is in, by its own word.
        public internal(set) var group: UInt64
        /// Whether it joins others by itself.
        public private(set) var isOpen: Bool
        /// Whether its group is a cluster already.
        public private(set) var isEstablished: Bool
        /// Whether it takes the key of whoever admits it.
        public private(set) var requestsAdmission: Bool
        /// When it was heard last.
        public private(set) var lastSeenAt: Instant
        /// What offers to it have to name.
        private(set) var nonce: PairingNonce
        /// Our last offer to it, until it is accepted, and when it was.
        var offerNonce: PairingNonce?
        var offeredAt: Instant?
        /// Whether its last announcement was answered: one datagram is answered by one.
        var isAnswered = false

        init(
            key: PairingPublicKey, _ announcement: PairingMessage.Announcement, _ nonce: PairingNonce,
            _ address: SocketAddress, at now: Instant
        ) {
            (self.key, self.nonce, self.address, lastSeenAt) = (key, nonce, address, now)
            (name, group) = (announcement.name, announcement.group)
            (isOpen, isEstablished) = (announcement.isOpen, announcement.isEstablished)
            requestsAdmission = announcement.requestsAdmission
        }

        /// Takes over what a newer announcement says.
        mutating func update(by newer: Candidate) {
            var next = newer
            (next.offerNonce, next.offeredAt) = (offerNonce, offeredAt)
            self = next
        }
    }
}

/// Something of pairing that people are told.
public enum PairingEvent: Hashable, Sendable {
    /// Another node has joined; so many are in the group now.
    case nodeJoined(Pairing.Candidate, count: Int)
    /// This node has joined another group.
    case joinedGroup(UInt64)
    /// The group takes nobody in by itself any more; whether this node is all of it.
    case closed(isAlone: Bool)
    /// The group gathers nodes again.
    case opened
    /// A node asks to be admitted.
    case admissionRequested(Pairing.Candidate)
    /// A cluster that was asked for admission has a key that this one has dropped.
    case droppedKeyOffered
    /// What the group is could not be written to the disk.
    case notStored

    /// How loud it is.
    var level: Event.Level {
        switch self {
        case .admissionRequested, .droppedKeyOffered, .notStored: .warning
        case .nodeJoined, .joinedGroup, .closed, .opened: .notice
        }
    }

    /// The line that a person reads.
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

/// Why a datagram of pairing had no effect.
public enum PairingIgnoreReason: String, Hashable, Sendable, CaseIterable {
    /// It cannot be decoded.
    case malformed
    /// Our own broadcast.
    case ownEcho
    /// For another node, or for an earlier run of this one.
    case notForUs
    /// It does not open.
    case forged
    /// A group offers its key that this node does not join.
    case notWanted
    /// There were too many in this second, or there is no room to remember the sender.
    case tooMany
    /// The sender's key agrees with every secret.
    case badKey
}
