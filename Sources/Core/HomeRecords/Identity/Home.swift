package import Wire

/// One entry of the list of homes.
public struct Home: Hashable, Sendable, Identifiable {
    /// What a home may do. It is fixed by the invitation. Cases are ordered from most to least rights.
    public enum Role: UInt8, Hashable, Sendable {
        /// The home may change everything, and gets all credentials.
        case full = 0
        /// The home can't change anything, but gets the DNS and tunnel credentials.
        case followerWithCredentials = 1
        /// The home can't change anything, and gets no DNS or tunnel credentials.
        case follower = 2
    }

    /// Whether a home still belongs to the list. It only moves to later cases.
    public enum Membership: UInt8, Hashable, Sendable {
        /// The home is linked.
        case active = 0
        /// The home was removed or has left, and the other side may not know yet.
        case removed = 1
        /// Both the home and one of the remaining homes know of the removal.
        case removalConfirmed = 2
    }

    /// The use of a code by which a home has joined.
    public struct Admission: Hashable, Sendable {
        /// Identifies the invitation: see ``InvitationSecret/id``.
        let invitation: String
        /// Seconds since 1970; 0 if the inviter's clock wasn't set.
        public let time: UInt64

        package init(invitation: String, time: UInt64) { (self.invitation, self.time) = (invitation, time) }
    }

    /// The maximum number of addresses of a home.
    public static let maxAddressCount = 4
    /// The maximum length of a name, in bytes.
    public static let maxNameLength = 32
    /// The name of a first home that nobody has named.
    public static let defaultName = "home"

    /// The ID, which follows from the public key.
    public let id: HomeID
    /// The home's X25519 key.
    public let publicKey: [UInt8]
    /// The name, which is safe for terminals and headers: see ``isValidName(_:)``.
    public internal(set) var name: String
    /// The addresses that a person has given; empty if the home only dials out.
    public internal(set) var addresses: [HomeAddress]
    /// What the home may do.
    public internal(set) var role: Role
    /// The order of joining: 0 for the first home, and higher than all known ones for a home that joins.
    public internal(set) var position: UInt32
    /// Whether the home still belongs to the list.
    public internal(set) var membership = Membership.active
    /// How the home has joined; nil for the first home.
    public package(set) var admission: Admission?
    /// The number of changes of the name.
    var nameVersion: UInt32 = 0
    /// The number of changes of the addresses.
    var addressVersion: UInt32 = 0

    /// Creates an entry.
    public init(
        publicKey: [UInt8], name: String, addresses: [HomeAddress] = [], role: Role = .full, position: UInt32 = 0
    ) {
        (id, self.publicKey, self.name) = (HomeID(publicKey: publicKey), publicKey, name)
        (self.addresses, self.role, self.position) = (addresses, role, position)
    }

    /// Whether the home can't change anything. What it sends, also on behalf of others, must be ignored.
    public var followsOnly: Bool { role != .full }

    /// Whether the home may get DNS and tunnel credentials.
    public var getsCredentials: Bool { role != .follower }

    /// Whether the home joined with a code, and so took the sites and settings of the others.
    public var hasJoined: Bool { position > 0 }

    /// Whether the home was removed or has left.
    public var isRemoved: Bool { membership != .active }

    /// Whether a name has 1 to 32 lowercase letters, digits and hyphens, with no hyphen at either end.
    public static func isValidName(_ name: String) -> Bool {
        (1...maxNameLength).contains(name.utf8.count) && name.utf8.first != 45 && name.utf8.last != 45
            && name.utf8.allSatisfy { (97...122).contains($0) || (48...57).contains($0) || $0 == 45 }
    }

    /// Merges another copy of this entry. Rights never grow, and a removal is permanent.
    mutating func merge(_ other: Home) {
        if (nameVersion, name) < (other.nameVersion, other.name) {
            (nameVersion, name) = (other.nameVersion, other.name)
        }
        mergeAddresses(of: other)
        if role.rawValue < other.role.rawValue { role = other.role }
        position = min(position, other.position)
        admission = [admission, other.admission].compactMap { $0 }.min {
            ($0.time, $0.invitation) < ($1.time, $1.invitation)
        }
        advance(to: other.membership)
    }

    mutating func mergeAddresses(of other: Home) {
        guard (addressVersion, "\(addresses)") < (other.addressVersion, "\(other.addresses)") else { return }
        (addressVersion, addresses) = (other.addressVersion, other.addresses)
    }

    mutating func advance(to next: Membership) { if membership.rawValue < next.rawValue { membership = next } }
}

extension ByteWriter {
    mutating func writeHome(_ home: Home) {
        writeSection { writer in
            writer.writeBytes(home.publicKey)
            writer.writeString(home.name)
            writer.writeAddresses(home.addresses)
            writer.writeBytes([home.role.rawValue, home.membership.rawValue])
            for number in [home.position, home.nameVersion, home.addressVersion] { writer.writeInteger(number) }
            guard let admission = home.admission else { return }
            writer.writeString(admission.invitation)
            writer.writeInteger(admission.time)
        }
    }
}

extension ByteReader {
    mutating func readHome() throws(DecodeError) -> Home {
        var reader = try readSection()
        var home = Home(
            publicKey: try reader.readPublicKey(), name: try reader.readHomeName(),
            addresses: try reader.readAddresses(), role: try reader.readRole())
        home.membership = Home.Membership(rawValue: try reader.readInteger()) ?? .removalConfirmed
        home.position = try reader.readInteger()
        (home.nameVersion, home.addressVersion) = (try reader.readInteger(), try reader.readInteger())
        if reader.readableBytes > 0 {
            home.admission = Home.Admission(invitation: try reader.readString(), time: try reader.readCounter())
        }
        return home
    }

    /// A role from a later version gets the fewest rights.
    package mutating func readRole() throws(DecodeError) -> Home.Role {
        Home.Role(rawValue: try readInteger()) ?? .follower
    }
}
