internal import Crypto

/// The text form of a key: `bramble-key-` and 56 characters of base32 (RFC 4648 §6, lowercase, unpadded).
///
/// They encode the 32 key bytes and a 3-byte checksum, which distinguishes a mistyped or truncated key from a wrong
/// one.
extension ClusterKey {
    static let textPrefix = "bramble-key-"
    private static let checksumByteCount = 3
    private static let encodedLength = (byteCount + checksumByteCount) * 8 / 5
    private static let base32Alphabet = Array("abcdefghijklmnopqrstuvwxyz234567".utf8)

    /// The key in the form that people copy between SD cards. It is secret.
    public var text: String {
        Self.textPrefix + String(decoding: Self.encodeBase32(bytes + Self.checksum(of: bytes)), as: UTF8.self)
    }

    /// Parses the `text` form or 64 hexadecimal digits, ignoring case and surrounding whitespace.
    public init(_ text: String) throws(KeyError) {
        let scalars = Array(text.trimmed.unicodeScalars)
        if let bytes = Self.decodeHexadecimal(scalars) {
            self.init(unchecked: bytes)
            return
        }
        let prefix = Array(Self.textPrefix.unicodeScalars)
        guard scalars.count >= prefix.count, scalars[..<prefix.count].map(Self.lowercased) == prefix else {
            throw .missingPrefix
        }
        let decoded = try Self.decodeBase32(scalars[prefix.count...])
        let bytes = Array(decoded.prefix(Self.byteCount))
        guard Array(decoded.dropFirst(Self.byteCount)) == Self.checksum(of: bytes) else { throw .checksumMismatch }
        self.init(unchecked: bytes)
    }

    private static func checksum(of bytes: [UInt8]) -> [UInt8] {
        Array(SHA256.hash(data: DerivationLabel.checksum + bytes).prefix(checksumByteCount))
    }

    private static func encodeBase32(_ bytes: [UInt8]) -> [UInt8] {
        var text: [UInt8] = []
        var pending = 0
        var bits = 0
        for byte in bytes {
            pending = pending << 8 | Int(byte)
            bits += 8
            while bits >= 5 {
                bits -= 5
                text.append(base32Alphabet[pending >> bits & 0x1F])
            }
            pending &= 0x1F
        }
        return text
    }

    private static func decodeBase32(_ scalars: ArraySlice<UnicodeScalar>) throws(KeyError) -> [UInt8] {
        var bytes: [UInt8] = []
        var pending = 0
        var bits = 0
        for (index, scalar) in zip(scalars.indices, scalars) {
            guard let value = base32Alphabet.firstIndex(where: { UnicodeScalar($0) == lowercased(scalar) }) else {
                throw .badCharacter(Character(scalar), position: index + 1)
            }
            pending = pending << 5 | value
            bits += 5
            if bits >= 8 {
                bits -= 8
                bytes.append(UInt8(truncatingIfNeeded: pending >> bits))
            }
            pending &= 0xFF
        }
        guard scalars.count == encodedLength else { throw .wrongLength(found: scalars.count, expected: encodedLength) }
        return bytes
    }

    private static func decodeHexadecimal(_ scalars: [UnicodeScalar]) -> [UInt8]? {
        let values = scalars.compactMap { $0.isASCII ? Character($0).hexDigitValue : nil }
        guard values.count == byteCount * 2, values.count == scalars.count else { return nil }
        return stride(from: 0, to: values.count, by: 2).map { UInt8(values[$0] << 4 | values[$0 + 1]) }
    }

    private static func lowercased(_ scalar: UnicodeScalar) -> UnicodeScalar {
        ("A"..."Z").contains(scalar) ? UnicodeScalar(UInt8(scalar.value) + 32) : scalar
    }
}
