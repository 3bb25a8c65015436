internal import Crypto
package import Wire

/// The secret of an invitation code. Whoever has it may join once.
public struct InvitationSecret: Hashable, Sendable, CustomStringConvertible {
    /// The size in bytes.
    public static let size = 16

    package let bytes: [UInt8]

    /// Creates a secret from ``size`` random bytes.
    public init(_ bytes: [UInt8]) { self.bytes = bytes }

    /// Identifies the invitation, and reveals nothing about the secret.
    public var id: String { derive("id").prefix(8).map(\.hexadecimal).joined() }

    /// The pre-shared key of the connection on which the home joins.
    public var linkKey: [UInt8] { derive("key") }

    /// The ID, so that the secret can't reach a log.
    public var description: String { id }

    private func derive(_ purpose: String) -> [UInt8] {
        Array(SHA256.hash(data: Array("bramble home invitation 1 \(purpose)".utf8) + bytes))
    }
}

/// An invitation, as the inviting home keeps it until it expires.
public struct Invitation: Hashable, Sendable {
    /// The secret in the code.
    public let secret: InvitationSecret
    /// The name of the invited home.
    public let name: String
    /// What the invited home may do.
    public let role: Home.Role
    /// Where this home dials the invited one; empty if that one dials.
    public let guestAddresses: [HomeAddress]
    /// Seconds since 1970; 0 if the clock wasn't set.
    public let createdAt: UInt64
    /// How long the code works, in seconds.
    public let lifetime: UInt32
    /// The home that has used the code. Only that home may present it again, in case it missed the reply.
    public package(set) var usedBy: HomeID?

    /// Creates an unused invitation.
    public init(
        secret: InvitationSecret, name: String, role: Home.Role, guestAddresses: [HomeAddress] = [], createdAt: UInt64,
        lifetime: UInt32
    ) {
        (self.secret, self.name, self.role, self.guestAddresses) = (secret, name, role, guestAddresses)
        (self.createdAt, self.lifetime) = (createdAt, lifetime)
    }
}

/// A join that has started. It is stored, so that a second attempt presents the same key.
public struct PendingJoin: Hashable, Sendable {
    /// The identity that this home will have.
    public let identity: HomeIdentity
    /// The secret in the code.
    public let secret: InvitationSecret
    /// The public key of the inviting home.
    public let inviterKey: [UInt8]
    /// The addresses of this home.
    public let addresses: [HomeAddress]
    /// Whether a command waits for the inviter to dial. Only then does this home accept the code on a connection.
    package var isWaiting: Bool

    package init(
        identity: HomeIdentity, secret: InvitationSecret, inviterKey: [UInt8], addresses: [HomeAddress], isWaiting: Bool
    ) {
        (self.identity, self.secret, self.inviterKey) = (identity, secret, inviterKey)
        (self.addresses, self.isWaiting) = (addresses, isWaiting)
    }
}

extension ByteWriter {
    mutating func writeInvitation(_ invitation: Invitation) {
        writeBytes(invitation.secret.bytes)
        writeString(invitation.name)
        writeInteger(invitation.role.rawValue)
        writeAddresses(invitation.guestAddresses)
        writeInteger(invitation.createdAt)
        writeInteger(invitation.lifetime)
        writeOptional(invitation.usedBy) { $0.writeInteger($1.value) }
    }

    mutating func writePendingJoin(_ join: PendingJoin) {
        writeBytes(join.identity.privateKey + join.secret.bytes + join.inviterKey)
        writeAddresses(join.addresses)
        writeInteger(UInt8(join.isWaiting ? 1 : 0))
    }
}

extension ByteReader {
    package mutating func readSecret() throws(DecodeError) -> InvitationSecret {
        InvitationSecret(Array(try readBytes(InvitationSecret.size)))
    }

    mutating func readIdentity() throws(DecodeError) -> HomeIdentity {
        guard let identity = HomeIdentity(privateKey: Array(try readBytes(HomeIdentity.keySize))) else {
            throw .badValue
        }
        return identity
    }

    mutating func readInvitation() throws(DecodeError) -> Invitation {
        var invitation = Invitation(
            secret: try readSecret(), name: try readHomeName(), role: try readRole(),
            guestAddresses: try readAddresses(), createdAt: try readCounter(), lifetime: try readInteger())
        invitation.usedBy = try readOptional { (reader) throws(DecodeError) in HomeID(try reader.readInteger()) }
        return invitation
    }

    mutating func readPendingJoin() throws(DecodeError) -> PendingJoin {
        PendingJoin(
            identity: try readIdentity(), secret: try readSecret(), inviterKey: try readPublicKey(),
            addresses: try readAddresses(), isWaiting: (try? readInteger(UInt8.self)) == 1)
    }
}
