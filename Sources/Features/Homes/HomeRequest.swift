internal import ControlAPI

/// A request of `bramble home`. The daemon validates the fields that the action uses.
struct HomeRequest: Codable, Hashable, Sendable {
    /// What to do.
    enum Action: String, CaseIterable, Codable, Hashable, Sendable {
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
    static let defaultLifetime: UInt32 = 24 * 3600
    /// How long a code can be valid, in seconds.
    static let maxLifetime: UInt32 = 7 * 24 * 3600

    /// What to do.
    var action: Action
    /// The name of a home.
    var name: String?
    /// The new name.
    var newName: String?
    /// The addresses of this home, or of the home whose addresses are set.
    var addresses: [String]?
    /// The addresses of the invited home, if this one dials.
    var theirAddresses: [String]?
    /// Whether the invited home can't change anything.
    var followsOnly: Bool?
    /// Whether a follow-only home gets the DNS and tunnel credentials.
    var sharesCredentials: Bool?
    /// How long the code is valid.
    var seconds: UInt32?
    /// The invitation code, which is a secret.
    var code: String?

    /// Creates a request.
    init(_ action: Action, name: String? = nil, addresses: [String]? = nil) {
        (self.action, self.name, self.addresses) = (action, name, addresses)
    }

    /// How long a client should wait. A join retries, and stores two changes.
    var timeout: Duration { action == .list ? .seconds(15) : .seconds(300) }

    enum CodingKeys: String, CodingKey {
        case action, name, addresses, seconds, code
        case newName = "new_name"
        case theirAddresses = "their_addresses"
        case followsOnly = "follow_only"
        case sharesCredentials = "share_credentials"
    }
}

extension HomeRequest: ControlOperation {
    /// The result of any action.
    struct Output: Codable, Hashable {
        /// What was done.
        var message: String?
        /// The homes afterwards.
        var homes = HomesReport(homes: [])
        /// The code of a new invitation, which is a secret.
        var invitationCode: String?
    }

    static let signature = Signature.nested("home")

    var permissions: [Permission] {
        let refusal = "Nothing was changed. Linked homes share their secrets, so only root may link them. Use sudo."
        return [[.invite, .join].contains(action) ? .daemonUser(otherwise: refusal) : .group]
    }
}
