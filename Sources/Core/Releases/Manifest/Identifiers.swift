internal import Crypto

/// The content address of a file: the SHA-256 of its bytes.
public struct ObjectID: Hashable, Comparable, Sendable, CustomStringConvertible {
    let digest: Digest256

    init(_ digest: Digest256) { self.digest = digest }

    /// Creates the ID by hashing `content`.
    public init(hashing content: [UInt8]) { digest = Digest256(hashing: content) }

    /// Parses 64 lowercase hex digits; nil for any other input.
    public init?(_ text: some StringProtocol) {
        guard let digest = Digest256(hexadecimal: text.utf8) else { return nil }
        self.digest = digest
    }

    /// Creates the ID from 32 raw bytes; nil for any other length.
    public init?(bytes: [UInt8]) {
        guard let digest = Digest256(bytes: bytes) else { return nil }
        self.digest = digest
    }

    /// The 32 bytes of the hash.
    public var bytes: [UInt8] { digest.bytes }

    /// 64 lower-case hexadecimal digits.
    public var description: String { digest.description }

    /// Orders IDs by their bytes.
    public static func < (left: ObjectID, right: ObjectID) -> Bool { left.digest < right.digest }
}

/// The content address of a release: the SHA-256 of its encoded manifest.
public struct ReleaseID: Hashable, Comparable, Sendable, CustomStringConvertible {
    let digest: Digest256

    init(_ digest: Digest256) { self.digest = digest }

    /// Parses 64 lowercase hex digits; nil for any other input.
    public init?(_ text: some StringProtocol) {
        guard let digest = Digest256(hexadecimal: text.utf8) else { return nil }
        self.digest = digest
    }

    /// Creates the ID from 32 raw bytes; nil for any other length.
    public init?(bytes: [UInt8]) {
        guard let digest = Digest256(bytes: bytes) else { return nil }
        self.digest = digest
    }

    /// The 32 bytes of the hash.
    public var bytes: [UInt8] { digest.bytes }

    /// The first eight bytes as a big-endian integer, as sent in gossip, where 0 means "no release".
    public var prefix: UInt64 { digest.words.0 }

    /// The first eight hex digits, for display.
    public var short: String { String(description.prefix(8)) }

    /// 64 lower-case hexadecimal digits.
    public var description: String { digest.description }

    /// Orders IDs by their bytes.
    public static func < (left: ReleaseID, right: ReleaseID) -> Bool { left.digest < right.digest }
}

/// A SHA-256 value, held without an allocation.
struct Digest256: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The 32 bytes as four big-endian numbers.
    let words: (UInt64, UInt64, UInt64, UInt64)

    init(words: (UInt64, UInt64, UInt64, UInt64)) { self.words = words }

    init(hashing content: [UInt8]) {
        var hash = StreamingHash()
        content.withUnsafeBytes { hash.update($0) }
        self = hash.finish()
    }

    init?(bytes: some Collection<UInt8>) {
        guard bytes.count == 32 else { return nil }
        var words: [UInt64] = [0, 0, 0, 0]
        for (index, byte) in bytes.enumerated() { words[index / 8] = words[index / 8] << 8 | UInt64(byte) }
        self.words = (words[0], words[1], words[2], words[3])
    }

    init?(hexadecimal digits: some Collection<UInt8>) {
        guard digits.count == 64 else { return nil }
        var (iterator, allValues) = (digits.makeIterator(), UInt8(0))
        func word() -> UInt64 {
            var word: UInt64 = 0
            for _ in 0..<16 {
                let value = hexadecimalValues[Int(iterator.next() ?? 0)]
                (word, allValues) = (word << 4 | UInt64(value), allValues | value)
            }
            return word
        }
        words = (word(), word(), word(), word())
        guard allValues < 16 else { return nil }
    }

    var bytes: [UInt8] {
        [words.0, words.1, words.2, words.3].flatMap { word in
            (0..<8).map { UInt8(truncatingIfNeeded: word >> (56 - 8 * UInt64($0))) }
        }
    }

    /// The 64 digits as ASCII.
    var hexadecimal: [UInt8] {
        [UInt8](unsafeUninitializedCapacity: 64) { digits, count in
            func write(_ word: UInt64, at start: Int) {
                for index in 0..<16 {
                    digits[start + index] = hexadecimalDigit(UInt8(truncatingIfNeeded: word >> (60 - 4 * index)) & 0xF)
                }
            }
            write(words.0, at: 0)
            write(words.1, at: 16)
            write(words.2, at: 32)
            write(words.3, at: 48)
            count = 64
        }
    }

    var description: String { String(decoding: hexadecimal, as: UTF8.self) }

    static func == (left: Digest256, right: Digest256) -> Bool { left.words == right.words }

    static func < (left: Digest256, right: Digest256) -> Bool { left.words < right.words }

    // One word of a cryptographic hash is distributed as well as all four.
    func hash(into hasher: inout Hasher) { hasher.combine(words.0) }
}

/// An incremental SHA-256 hasher.
struct StreamingHash {
    private var sha = SHA256()

    mutating func update(_ chunk: UnsafeRawBufferPointer) { sha.update(bufferPointer: chunk) }

    consuming func finish() -> Digest256 {
        sha.finalize().withUnsafeBytes { raw in
            func word(_ index: Int) -> UInt64 {
                UInt64(bigEndian: raw.loadUnaligned(fromByteOffset: index * 8, as: UInt64.self))
            }
            return Digest256(words: (word(0), word(1), word(2), word(3)))
        }
    }
}

/// Returns the value of a lowercase hex digit. Uppercase is rejected, so that each hash has one canonical form.
func hexadecimalValue(_ digit: UInt8) -> UInt8? {
    switch digit {
    case UInt8(ascii: "0")...UInt8(ascii: "9"): digit - UInt8(ascii: "0")
    case UInt8(ascii: "a")...UInt8(ascii: "f"): digit - UInt8(ascii: "a") + 10
    default: nil
    }
}

/// ``hexadecimalValue(_:)`` for every byte, with 255 for nil. The digits of a hash are random, so a branch would be mispredicted.
private let hexadecimalValues = (UInt8.min ... .max).map { hexadecimalValue($0) ?? .max }

/// The lower-case hexadecimal digit of a value below 16.
func hexadecimalDigit(_ value: UInt8) -> UInt8 {
    value &+ (value < 10 ? UInt8(ascii: "0") : UInt8(ascii: "a") - 10)
}
