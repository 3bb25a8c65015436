internal import CCrypt
internal import Glibc

/// A bcrypt password hash in the `$2b$10$…` format, compatible with `htpasswd -B`.
public struct PasswordHash: Hashable, Sendable {
    /// Why a password can't be hashed.
    public enum Failure: Error, Hashable, Sendable {
        /// The password is longer than ``PasswordHash/maxPasswordLength`` bytes, and bcrypt would ignore the rest.
        case tooLong
        /// The password contains a NUL byte, at which bcrypt would stop.
        case zeroByte
        /// The system's libcrypt doesn't support bcrypt.
        case unsupported
    }

    /// The number of password bytes that bcrypt uses.
    public static let maxPasswordLength = 72
    /// The bcrypt cost factor; each step doubles the work. This value takes about 100 ms on a Pi.
    static let defaultCost: UInt = 10

    /// The encoded hash.
    public let text: String

    /// Wraps an existing encoded hash.
    public init(_ text: String) { self.text = text }

    /// Hashes a password with a random salt. This is deliberately slow.
    public init(of password: String) throws(Failure) { try self.init(of: password, cost: Self.defaultCost) }

    init(of password: String, cost: UInt) throws(Failure) {
        let bytes = Array(password.utf8)
        guard bytes.count <= Self.maxPasswordLength else { throw .tooLong }
        guard !bytes.contains(0) else { throw .zeroByte }
        var random = SystemRandomNumberGenerator()
        let salt = (0..<16).map { _ in CChar(truncatingIfNeeded: random.next()) }
        var setting = [CChar](repeating: 0, count: Int(CRYPT_GENSALT_OUTPUT_SIZE))
        guard crypt_gensalt_rn("$2b$", cost, salt, CInt(salt.count), &setting, CInt(setting.count)) != nil,
            let text = Self.hash(bytes, setting)
        else { throw .unsupported }
        self.text = text
    }

    /// Whether `password` matches this hash. Takes 100 ms or more, so never call it on an event loop.
    public func matches(_ password: [UInt8]) -> Bool {
        guard !password.contains(0), let computed = Self.hash(password, text.utf8CString.map { $0 }) else {
            return false
        }
        let (left, right) = (Array(computed.utf8), Array(text.utf8))
        guard left.count == right.count else { return false }
        return zip(left, right).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }

    /// Calls `crypt_rn`. `setting` is a NUL-terminated hash or salt prefix. Returns nil for an unsupported algorithm.
    private static func hash(_ password: [UInt8], _ setting: [CChar]) -> String? {
        let size = MemoryLayout<CInt>.size * 8192
        let scratch = UnsafeMutableRawPointer.allocate(byteCount: size, alignment: 16)
        scratch.initializeMemory(as: UInt8.self, repeating: 0, count: size)
        defer {
            // Wipe the scratch memory, which has held the password.
            explicit_bzero(scratch, size)
            scratch.deallocate()
        }
        let phrase = password.map { CChar(bitPattern: $0) } + [0]
        return crypt_rn(phrase, setting, scratch, CInt(size)).map { String(cString: $0) }
    }
}
