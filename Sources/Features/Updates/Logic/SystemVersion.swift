public import Wire

/// The version of a card's system, as `image/version` prints it. Versions are ordered as dpkg orders them.
public struct SystemVersion: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The maximum length in bytes. A version is part of a record's name.
    public static let maxLength = 60

    /// The text of the version.
    public let text: String

    /// Parses `[epoch:]upstream[-revision]` as in deb-version(7); nil if it is malformed or too long.
    public init?(_ text: some StringProtocol) {
        guard text.utf8.count <= Self.maxLength else { return nil }
        self.text = String(text)
        let (epoch, upstream, revision) = parts
        guard epoch.map({ !$0.isEmpty && $0.allSatisfy(Self.isDigit) }) ?? true,
            upstream.first.map(Self.isDigit) == true, revision?.isEmpty != true,
            (upstream + (revision ?? [])).allSatisfy({
                Self.isDigit($0) || Self.isLetter($0) || ".+~-".utf8.contains($0)
            })
        else { return nil }
    }

    /// Decodes a version.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        guard let version = Self(try reader.readString()) else { throw .badValue }
        self = version
    }

    /// The text of the version.
    public var description: String { text }

    /// Whether `left` is older. Spellings that dpkg treats as equal, such as 1.0 and 1.00, are ordered by their text.
    public static func < (left: Self, right: Self) -> Bool {
        guard left != right else { return false }
        let (one, other) = (left.parts, right.parts)
        return isLess(one.epoch ?? [], other.epoch ?? []) ?? isLess(one.upstream, other.upstream)
            ?? isLess(one.revision ?? [], other.revision ?? []) ?? (left.text < right.text)
    }

    private typealias Bytes = ArraySlice<UInt8>

    private var parts: (epoch: Bytes?, upstream: Bytes, revision: Bytes?) {
        let bytes = Array(text.utf8)
        let colon = bytes.firstIndex(of: UInt8(ascii: ":"))
        let rest = bytes[(colon.map { $0 + 1 } ?? 0)...]
        let hyphen = rest.lastIndex(of: UInt8(ascii: "-"))
        return (colon.map { bytes[..<$0] }, rest[..<(hyphen ?? rest.endIndex)], hyphen.map { rest[($0 + 1)...] })
    }

    /// Compares alternating runs of non-digits and digits; nil if they are equal.
    private static func isLess(_ left: Bytes, _ right: Bytes) -> Bool? {
        var (left, right) = (left, right)
        while !left.isEmpty || !right.isEmpty {
            let (one, other) = (takeRuns(&left), takeRuns(&right))
            if one.text != other.text { return one.text.lexicographicallyPrecedes(other.text) }
            if one.number.count != other.number.count { return one.number.count < other.number.count }
            if one.number != other.number { return one.number.lexicographicallyPrecedes(other.number) }
        }
        return nil
    }

    /// Removes a run of non-digits and the number after it. The text is returned as sort weights: a tilde, the end of
    /// the run, letters, then other characters.
    private static func takeRuns(_ bytes: inout Bytes) -> (text: [Int], number: Bytes) {
        let text = bytes.prefix { !isDigit($0) }
        let digits = bytes.dropFirst(text.count).prefix(while: isDigit)
        bytes = bytes.dropFirst(text.count + digits.count)
        let weights = text.map { $0 == UInt8(ascii: "~") ? -1 : Int($0) + (isLetter($0) ? 0 : 256) }
        return (weights + [0], digits.drop { $0 == UInt8(ascii: "0") })
    }

    private static func isDigit(_ byte: UInt8) -> Bool { (0x30...0x39).contains(byte) }
    private static func isLetter(_ byte: UInt8) -> Bool { (0x61...0x7A).contains(byte | 0x20) }
}
