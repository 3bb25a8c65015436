public import Settings

/// One SSH key that may log in to the cards, as `bramble ssh-key list --json` prints it.
public struct SSHKeyStatus: Codable, Hashable, Sendable {
    /// The fingerprint, as `ssh-keygen -l` prints it.
    public var fingerprint: String
    /// The key type, such as `ssh-ed25519`.
    public var type: String
    /// The comment; empty if there is none.
    public var comment: String

    /// Describes a key.
    public init(_ key: SSHPublicKey) { (fingerprint, type, comment) = (key.fingerprint, key.type, key.comment) }
}
