/// The part of a draft's address that nobody can guess.
public struct DraftKey: Hashable, Sendable, CustomStringConvertible {
    let number: UInt128

    init(_ number: UInt128) { self.number = number }

    /// A new one.
    public init(using random: inout some RandomNumberGenerator) { number = random.next() }

    /// 32 lower-case hexadecimal digits.
    public var description: String {
        let digits = String(number, radix: 16)
        return String(repeating: "0", count: 32 - digits.utf8.count) + digits
    }
}

/// A draft as this node has it.
public struct SiteDraft: Hashable, Sendable {
    /// What it is, with its key.
    public let release: PublishedRelease
    /// Whether all of it is on this node's disk.
    public let isOnDisk: Bool
}
