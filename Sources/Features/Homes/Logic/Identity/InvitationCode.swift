internal import Crypto
public import HomeRecords
internal import Wire

/// The text that a person carries from the inviting home to the invited one. It is a secret.
///
/// After `bramble-home-` comes Crockford's Base32 of: a version, the secret, the inviter's public key, the role, both
/// names, the inviter's addresses, and four bytes of their SHA-256.
public struct InvitationCode: Hashable, Sendable {
    /// The secret that both homes prove to each other.
    public let secret: InvitationSecret
    /// The public key of the inviting home.
    public let inviterKey: [UInt8]
    /// The name of the inviting home.
    public let inviterName: String
    /// The name that the invited home gets.
    public let name: String
    /// What the invited home may do.
    public let role: Home.Role
    /// Where the invited home dials; empty if it waits for the inviter to dial.
    public let addresses: [HomeAddress]

    /// The maximum length of a pasted code in bytes, white space included.
    public static let maxLength = 4096
    private static let prefix = "bramble-home-"
    private static let version: UInt8 = 1
    private static let checksumSize = 4
    private static let alphabet = Array("0123456789abcdefghjkmnpqrstvwxyz")

    init(_ invitation: Invitation, from inviter: Home, addresses: [HomeAddress]) {
        (secret, name, role) = (invitation.secret, invitation.name, invitation.role)
        (inviterKey, inviterName, self.addresses) = (inviter.publicKey, inviter.name, addresses)
    }

    /// Parses a code. Case, white space, and what mail programs and shells put around lines make no difference.
    public init(_ text: String) throws(HomeProblem) {
        guard text.utf8.count <= Self.maxLength else { throw .notACode }
        func essential(_ text: String) -> String {
            text.foldingBlanks.lowercased().filter { !$0.isWhitespace && !"->\\\"'`.".contains($0) }
        }
        let (characters, prefix) = (essential(text), essential(Self.prefix))
        guard characters.hasPrefix(prefix) else { throw .notACode }
        guard let bytes = Self.decode(characters.dropFirst(prefix.count)), bytes.count > Self.checksumSize,
            Self.checksum(of: bytes.dropLast(Self.checksumSize)).elementsEqual(bytes.suffix(Self.checksumSize))
        else { throw .garbledCode }
        guard bytes[0] == Self.version else { throw .newerCode }
        var reader = ByteReader(bytes.dropFirst().dropLast(Self.checksumSize))
        do {
            (secret, inviterKey, role) = (try reader.readSecret(), try reader.readPublicKey(), try reader.readRole())
            (inviterName, name) = (try reader.readHomeName(), try reader.readHomeName())
            addresses = try reader.readAddresses()
        } catch {
            throw .garbledCode
        }
    }

    /// The code as one word.
    public var text: String {
        var writer = ByteWriter()
        writer.writeBytes([Self.version] + secret.bytes + inviterKey + [role.rawValue])
        writer.writeString(inviterName)
        writer.writeString(name)
        writer.writeAddresses(addresses)
        writer.writeBytes(Self.checksum(of: writer.bytes[...]))
        return Self.prefix + Self.encode(writer.bytes)
    }

    private static func checksum(of bytes: ArraySlice<UInt8>) -> [UInt8] {
        Array(SHA256.hash(data: Array(bytes)).prefix(checksumSize))
    }

    private static func encode(_ bytes: [UInt8]) -> String {
        var (text, bits, count) = ("", 0, 0)
        for byte in bytes {
            (bits, count) = ((bits << 8 | Int(byte)) & 0xFFFF, count + 8)
            while count >= 5 {
                count -= 5
                text.append(alphabet[bits >> count & 31])
            }
        }
        if count > 0 { text.append(alphabet[bits << (5 - count) & 31]) }
        return text
    }

    /// Reads `o` as 0, and `i` and `l` as 1. Returns nil for other characters, and unless the padding is as written.
    private static func decode(_ text: Substring) -> [UInt8]? {
        var (bytes, bits, count) = ([UInt8](), 0, 0)
        for character in text {
            let meant: Character = character == "o" ? "0" : "il".contains(character) ? "1" : character
            guard let digit = alphabet.firstIndex(of: meant) else { return nil }
            (bits, count) = ((bits << 5 | digit) & 0xFFFF, count + 5)
            guard count >= 8 else { continue }
            count -= 8
            bytes.append(UInt8(truncatingIfNeeded: bits >> count))
        }
        return count < 5 && bits & (1 << count - 1) == 0 ? bytes : nil
    }
}
