public import ClusterState
internal import Crypto
internal import Wire

/// A dashboard session as a signed bearer token, which any node can check without having seen it before.
///
/// The text is a prefix and hexadecimal digits: the role (1 byte); the ID, the generation and the two expiry values
/// (8 bytes each); and their HMAC-SHA256 under the session key of the role's password.
public struct SessionToken: Hashable, Sendable {
    /// What the session allows.
    public let role: DashboardRole
    /// A random number by which the session is signed out.
    public let id: UInt64
    /// The generation of the role's sessions at sign-in.
    let generation: UInt64
    /// When the session expires by the session clock, which needs no date.
    let expiryHour: UInt64
    /// When the session expires, in seconds since 1970; 0 if the node didn't know the time.
    let expiryTime: UInt64
    private var signature: [UInt8] = []

    /// How long a session is valid.
    static let lifetimeHours: UInt64 = 14 * 24
    static let prefix = "bramble-session_"
    private static let signatureByteCount = 32
    private static let byteCount = 33 + signatureByteCount

    /// Opens a session.
    /// - Parameter time: The seconds since 1970; nil if the clock isn't set.
    public init(role: DashboardRole, id: UInt64, password: DashboardPassword, records: SharedRecords, time: UInt64?) {
        (self.role, self.id, generation) = (role, id, records.sessionGeneration(role))
        expiryHour = records.sessionHour + Self.lifetimeHours
        expiryTime = time.map { $0 + Self.lifetimeHours * 3600 } ?? 0
        signature = Array(HMAC<SHA256>.authenticationCode(for: claims, using: SymmetricKey(data: password.sessionKey)))
    }

    /// Parses a token without checking its signature; nil if it is malformed.
    public init?(_ text: String) {
        guard text.utf8.count == Self.prefix.utf8.count + 2 * Self.byteCount, text.utf8.starts(with: Self.prefix.utf8)
        else { return nil }
        let digits = text.utf8.dropFirst(Self.prefix.utf8.count).compactMap(Self.digitValue)
        guard digits.count == 2 * Self.byteCount else { return nil }
        var reader = ByteReader((0..<Self.byteCount).map { digits[2 * $0] << 4 | digits[2 * $0 + 1] })
        do throws(DecodeError) {
            switch try reader.readInteger(UInt8.self) {
            case 1: role = .admin
            case 2: role = .read
            default: return nil
            }
            (id, generation) = (try reader.readInteger(), try reader.readInteger())
            (expiryHour, expiryTime) = (try reader.readInteger(), try reader.readInteger())
            signature = Array(reader.readRemainingBytes())
        } catch {
            return nil
        }
    }

    /// The bearer token, which is a secret.
    public var text: String { Self.prefix + (claims + signature).map(\.hexadecimal).joined() }

    /// Whether the present password has signed the session, and it has neither expired nor been signed out.
    /// - Parameter time: The seconds since 1970; nil if the clock isn't set.
    public func isValid(in records: SharedRecords, time: UInt64?) -> Bool {
        guard let password = records.password(role),
            HMAC<SHA256>.isValidAuthenticationCode(
                signature, authenticating: claims, using: SymmetricKey(data: password.sessionKey))
        else { return false }
        if let time, expiryTime != 0, time >= expiryTime { return false }
        return records.sessionHour < expiryHour && records.sessionGeneration(role) <= generation
            && !records.isSignedOut(id)
    }

    private var claims: [UInt8] {
        var writer = ByteWriter()
        writer.writeInteger(UInt8(role == .admin ? 1 : 2))
        for value in [id, generation, expiryHour, expiryTime] { writer.writeInteger(value) }
        return writer.bytes
    }

    private static func digitValue(_ byte: UInt8) -> UInt8? {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): byte - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): byte - UInt8(ascii: "a") + 10
        default: nil
        }
    }
}
