/// Names and passwords of which one opens a page.
public struct Credentials: Hashable, Sendable {
    /// `name:password` each; none if nobody is let in.
    let pairs: [String]

    /// Whether these bytes are a name and a password that belong together. It takes as long for wrong ones.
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
