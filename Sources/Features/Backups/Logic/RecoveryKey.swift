internal import Crypto
internal import Wire

/// The key that opens backups: an X25519 identity of `age`, which is 32 random bytes in Bech32 (BIP 173).
///
/// Printing it shows only the fingerprint.
public struct RecoveryKey: Hashable, Sendable, CustomStringConvertible {
    /// The secret: `AGE-SECRET-KEY-1` and 58 upper-case letters and digits.
    public let secret: String

    /// The max size of a file with a key, in bytes.
    public static let maxFileBytes = 16 << 10
    /// What to say if ``init(parsing:)`` fails.
    public static let invalidMessage =
        "That isn't a recovery key, or it has a typo. A key starts with AGE-SECRET-KEY-1, and has 74 characters."

    private static let label = "age-secret-key-"
    private static let alphabet = Array("qpzry9x8gf2tvdw0s3jn54khce6mua7l".utf8)
    private static let (keyDigits, checksumDigits) = (52, 6)

    /// Creates a new key.
    public init(using random: inout some RandomNumberGenerator) {
        var digits = (0..<Self.keyDigits).map { _ in UInt8.random(in: 0..<32, using: &random) }
        // 52 digits have 260 bits, and the last four are padding.
        digits[Self.keyDigits - 1] &= 0x10
        let checksum = Self.polymod(digits + [UInt8](repeating: 0, count: Self.checksumDigits)) ^ 1
        digits += (0..<Self.checksumDigits).reversed().map { UInt8((checksum >> (5 * UInt32($0))) & 31) }
        secret = (Self.label + "1" + String(decoding: digits.map { Self.alphabet[Int($0)] }, as: UTF8.self))
            .uppercased()
    }

    /// Finds the first key in a text, such as a key file with comments; nil if there is none or it has a typo.
    public init?(parsing text: String) {
        guard text.utf8.count <= Self.maxFileBytes else { return nil }
        let start = Array((Self.label + "1").utf8)
        let words = text.lowercased().utf8.split { $0 <= 0x20 || $0 >= 0x7F || $0 == UInt8(ascii: "\"") }
        guard let word = words.first(where: { $0.starts(with: start) }) else { return nil }
        let digits = word.dropFirst(start.count).compactMap { Self.alphabet.firstIndex(of: $0).map { UInt8($0) } }
        guard digits.count == word.count - start.count, digits.count == Self.keyDigits + Self.checksumDigits,
            digits[Self.keyDigits - 1] & 0x0F == 0, Self.polymod(digits) == 1
        else { return nil }
        secret = String(decoding: word, as: UTF8.self).uppercased()
    }

    /// Eight hexadecimal digits that identify the key, and are no secret.
    public var fingerprint: String { SHA256.hash(data: Array(secret.utf8)).prefix(4).map(\.hexadecimal).joined() }

    /// The fingerprint.
    public var description: String { fingerprint }

    /// The text of a key file, which `age -d -i` takes too.
    public var fileText: String { "# Bramble's recovery key \(fingerprint). It opens your backups.\n\(secret)\n" }

    /// Bech32's checksum over the label and the digits.
    private static func polymod(_ digits: [UInt8]) -> UInt32 {
        let generators: [UInt32] = [0x3B6A_57B2, 0x2650_8E6D, 0x1EA1_19FA, 0x3D42_33DD, 0x2A14_62B3]
        let (high, low) = (label.utf8.map { $0 >> 5 }, label.utf8.map { $0 & 31 })
        var sum: UInt32 = 1
        for value in [high, [0], low, digits].joined() {
            let top = sum >> 25
            sum = ((sum & 0x1FF_FFFF) << 5) ^ UInt32(value)
            for (bit, generator) in generators.enumerated() where (top >> UInt32(bit)) & 1 == 1 { sum ^= generator }
        }
        return sum
    }
}
