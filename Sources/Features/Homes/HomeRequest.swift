/// A request of `bramble home`. The daemon validates the fields that the action uses.
public struct HomeRequest: Codable, Hashable, Sendable {
    /// What to do.
    public enum Action: String, CaseIterable, Codable, Hashable, Sendable {
        /// Returns the homes and the open invitations.
        case list
        /// Makes an invitation code for the home `name`.
        case invite
        /// Joins with `code`.
        case join
        /// Removes the home `name`, or withdraws its invitation.
        case remove
        /// Gives the home `name`, or this one, `newName`.
        case rename
        /// Replaces the addresses of the home `name`, or of this one.
        case setAddresses = "set_addresses"
    }

    /// How long a code is valid by default, in seconds.
    public static let defaultLifetime: UInt32 = 24 * 3600
    /// How long a code can be valid, in seconds.
    public static let maxLifetime: UInt32 = 7 * 24 * 3600

    /// What to do.
    public var action: Action
    /// The name of a home.
    public var name: String?
    /// The new name.
    public var newName: String?
    /// The addresses of this home, or of the home whose addresses are set.
    public var addresses: [String]?
    /// The addresses of the invited home, if this one dials.
    public var theirAddresses: [String]?
    /// Whether the invited home can't change anything.
    public var followsOnly: Bool?
    /// Whether a follow-only home gets the DNS and tunnel credentials.
    public var sharesCredentials: Bool?
    /// How long the code is valid.
    public var seconds: UInt32?
    /// The invitation code, which is a secret.
    public var code: String?

    /// Creates a request.
    public init(_ action: Action, name: String? = nil, addresses: [String]? = nil) {
        (self.action, self.name, self.addresses) = (action, name, addresses)
    }

    /// How long a client should wait. A join retries, and stores two changes.
    public var timeout: Duration { action == .list ? .seconds(15) : .seconds(300) }

    enum CodingKeys: String, CodingKey {
        case action, name, addresses, seconds, code
        case newName = "new_name"
        case theirAddresses = "their_addresses"
        case followsOnly = "follow_only"
        case sharesCredentials = "share_credentials"
    }
}

// swift-format-ignore: AllPublicDeclarationsHaveDocumentation
extension HomeRequest: ControlOperation {
    public static let signature = Signature.nested("home")

    public var permissions: [Permission] {
        let refusal = "Nothing was changed. Linked homes share their secrets, so only root may link them. Use sudo."
        return [[.invite, .join].contains(action) ? .daemonUser(otherwise: refusal) : .group]
    }
}
