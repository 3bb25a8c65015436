/// The unguessable part of a draft's URL.
public struct DraftKey: Hashable, Sendable, CustomStringConvertible {
    let number: UInt128

    init(_ number: UInt128) { self.number = number }

    /// Creates a random key.
    public init(using random: inout some RandomNumberGenerator) { number = random.next() }

    /// 32 lower-case hexadecimal digits.
    public var description: String {
        let digits = String(number, radix: 16)
        return String(repeating: "0", count: 32 - digits.utf8.count) + digits
    }
}

/// A draft and its availability on this node.
public struct SiteDraft: Hashable, Sendable {
    /// The release, including its draft key.
    public let release: PublishedRelease
    /// Whether the draft is completely on this node's disk.
    public let isOnDisk: Bool
}
