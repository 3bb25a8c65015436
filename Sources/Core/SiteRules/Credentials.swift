/// The Basic-Auth credentials that grant access to a page.
public struct Credentials: Hashable, Sendable {
    /// The accepted `name:password` pairs. If empty, nobody has access.
    let pairs: [String]

    /// Whether `pair` is an accepted `name:password`. The comparison runs in constant time.
    public func accepts(_ pair: [UInt8]) -> Bool {
        var isAccepted = false
        for expected in pairs where !expected.isEmpty {
            if Self.constantTimeEquals(Array(expected.utf8), pair) { isAccepted = true }
        }
        return isAccepted
    }

    private static func constantTimeEquals(_ expected: [UInt8], _ actual: [UInt8]) -> Bool {
        var difference = expected.count ^ actual.count
        for index in actual.indices { difference |= Int(actual[index] ^ expected[index % expected.count]) }
        return difference == 0
    }
}
