/// The Basic-Auth credentials that grant access to a page.
public struct Credentials: Hashable, Sendable {
    /// The accepted `name:password` pairs. If empty, nobody has access.
    let pairs: [String]

    /// Whether `pair` is an accepted `name:password`. The comparison runs in constant time.
    public func accepts(_ pair: [UInt8]) -> Bool {
        var isKnown = false
        for known in pairs where !known.isEmpty {
            if Self.constantTimeEquals(Array(known.utf8), pair) { isKnown = true }
        }
        return isKnown
    }

    private static func constantTimeEquals(_ known: [UInt8], _ given: [UInt8]) -> Bool {
        var difference = known.count ^ given.count
        for index in given.indices { difference |= Int(given[index] ^ known[index % known.count]) }
        return difference == 0
    }
}
