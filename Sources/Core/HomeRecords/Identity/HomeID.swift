/// Identifies a home for as long as it is linked. Its name and address may change.
public struct HomeID: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The first eight bytes of the SHA-256 of the home's public key.
    public let value: UInt64

    /// Creates an ID.
    public init(_ value: UInt64) { self.value = value }

    /// Sixteen hexadecimal digits.
    public var description: String {
        let digits = String(value, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }

    /// Orders IDs by value, which breaks ties between concurrent writes.
    public static func < (left: HomeID, right: HomeID) -> Bool { left.value < right.value }
}
