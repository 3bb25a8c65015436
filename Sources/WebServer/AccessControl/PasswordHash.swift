internal import CCrypt
internal import Glibc

/// A password as a bcrypt hash, from which nobody can tell it: `$2b$10$…`, as `htpasswd -B` and others make it, too.
public struct PasswordHash: Hashable, Sendable {
    /// Why a password can't be hashed.
    public enum Failure: Error, Hashable, Sendable {
        /// It has more than ``PasswordHash/longest`` bytes, and bcrypt would pass over the rest.
        case tooLong
        /// It has a zero byte, where bcrypt would stop.
        case zeroByte
        /// The system's library does not do it.
        case unsupported
    }

    /// How many bytes of a password count.
    public static let maxPasswordLength = 72
    /// How much work it is to compare a password: each step doubles it. This takes a Pi about a tenth of a second.
    static let defaultCost: UInt = 10

    /// The hash as it is written.
    public let text: String

    /// A hash that somebody has made.
    public init(_ text: String) { self.text = text }

    /// Hashes a password; it takes a while.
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

    /// Whether it is this password's. This takes a tenth of a second and more: never ask on an event loop.
    func matches(_ password: [UInt8]) -> Bool {
        guard !password.contains(0), let computed = Self.hash(password, text.utf8CString.map { $0 }) else {
            return false
        }
        let (left, right) = (Array(computed.utf8), Array(text.utf8))
        guard left.count == right.count else { return false }
        return zip(left, right).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }

    /// `setting` is a hash or the beginning of one, with a zero at its end. Nil if the library does not know its kind.
    private static func hash(_ password: [UInt8], _ setting: [CChar]) -> String? {
        let size = MemoryLayout<CInt>.size * 8192
        let scratch = UnsafeMutableRawPointer.allocate(byteCount: size, alignment: 16)
        scratch.initializeMemory(as: UInt8.self, repeating: 0, count: size)
        defer {
            // It has seen the password.
            explicit_bzero(scratch, size)
            scratch.deallocate()
        }
        let phrase = password.map { CChar(bitPattern: $0) } + [0]
        return crypt_rn(phrase, setting, scratch, CInt(size)).map { String(cString: $0) }
    }
}
