/// A log event about the cluster keys. Keys are identified by fingerprint.
public enum KeyEvent: Equatable, Sendable {
    /// An operator started a rotation on this node.
    case rotationStarted(String)
    /// This node stored a newer key, created locally or received from a member.
    case received(String)
    /// All present members have the newest key, and this node now seals with it.
    case activated(String)
    /// These keys are no longer accepted.
    case dropped([String])
    /// Newer keys could not be written to the disk, so this node does not count as having them.
    case notStored

    /// The log level.
    public var level: Event.Level {
        switch self {
        case .rotationStarted, .received, .activated, .dropped: .notice
        case .notStored: .warning
        }
    }

    /// The log message.
    public var text: String {
        switch self {
        case .rotationStarted(let key):
            "the new cluster key \(key) is on its way to all nodes; the cluster uses the old one until they have it"
        case .received(let key): "this node has saved the new cluster key \(key)"
        case .activated(let key): "all running nodes have the new cluster key \(key), and this node uses it now"
        case .dropped(let keys):
            "the old cluster key\(keys.count == 1 ? "" : "s") \(keys.joined(separator: ", ")) no longer "
                + "work\(keys.count == 1 ? "s" : "")"
        case .notStored:
            "the new cluster key couldn't be written to the disk, so the cluster keeps using the old one. Free some "
                + "space in the [node] data directory; the other nodes then send the key again automatically"
        }
    }
}
