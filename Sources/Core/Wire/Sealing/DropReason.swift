/// Why a datagram was dropped. Every dropped datagram is counted under one of these.
public enum DropReason: String, Hashable, Sendable, CaseIterable, CustomStringConvertible {
    /// Shorter than the minimum datagram size.
    case tooShort
    /// More than 1,200 bytes.
    case tooLong
    /// Does not start with Bramble's magic bytes.
    case notBramble
    /// A version of the format that this program does not know.
    case unknownVersion
    /// Sealed with a key that is not among ours.
    case otherCluster
    /// Sealed with a key that this cluster has since dropped.
    case droppedKey
    /// Carries the hint of one of our keys but fails authentication: forged, or corrupted in transit.
    case forged
    /// Its sequence number has already been accepted.
    case replayed
    /// Its sequence number is behind the replay window, or predates the sender's verification.
    case tooOld
    /// From an earlier session of a node that has restarted since.
    case retired
    /// Our own datagram, looped back.
    case ownEcho
    /// From a sender that is not verified at this address yet. The sender was sent a challenge.
    case unverified = "unproven"
    /// Authentic, but the plaintext violates the format.
    case malformed
    /// Authentic, but a handshake message of a kind that this version does not know.
    case unknownKind
    /// A challenge meant for another session.
    case misdirected
    /// A response to a challenge that we did not send to this sender, or that is more than 20 seconds old.
    case invalidResponse = "badAnswer"
    /// A valid response from a sender that is already verified.
    case alreadyVerified = "alreadyProven"

    /// A short name in the style of metrics labels, such as `other_cluster`.
    public var name: String {
        rawValue.reduce(into: "") { name, character in
            name += character.isUppercase ? "_" + character.lowercased() : String(character)
        }
    }

    /// A human-readable explanation.
    public var description: String {
        switch self {
        case .tooShort: "cut short on the way, or not from a Bramble node"
        case .tooLong: "longer than any Bramble datagram"
        case .notBramble: "not from a Bramble node"
        case .unknownVersion: "from a version of Bramble that this one doesn't understand"
        case .otherCluster: "encrypted with another cluster's key"
        case .droppedKey: "encrypted with an old key that this cluster has dropped"
        case .forged: "marked with this cluster's key, but not encrypted with it: forged, or damaged on the way"
        case .replayed: "a copy of one that has already arrived"
        case .tooOld: "too old to tell whether it is a copy"
        case .retired: "from before the sender's last restart"
        case .ownEcho: "this node's own broadcast"
        case .unverified: "from a sender that hasn't answered this node's challenge yet"
        case .malformed: "encrypted with the right key, but its content is broken"
        case .unknownKind: "encrypted with the right key, but of a kind that this version doesn't know"
        case .misdirected: "a challenge for another node, or from before this node's last restart"
        case .invalidResponse: "a wrong or late answer to this node's challenge"
        case .alreadyVerified: "a second correct answer to this node's challenge"
        }
    }
}
