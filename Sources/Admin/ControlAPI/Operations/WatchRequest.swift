internal import Wire

/// Waits until the reply to another request has changed, and returns that reply. The other request has the same caller.
package struct WatchRequest: ControlOperation {
    package static let signature = Signature.flat("watch")

    /// The line of a request that ``ControlOperation/isWatchable``.
    package var request: String
    /// The digest of the reply that the client has.
    package var seen: UInt64?
    /// When to return an unchanged reply.
    package var milliseconds: Int?

    package init(_ request: String, seen: UInt64, maxWait: Duration) {
        (self.request, self.seen, milliseconds) = (request, seen, Int(maxWait / .milliseconds(1)))
    }

    package var permissions: [Permission] { [.group] }

    /// At most a second, because the daemon doesn't notice that a waiting client has disconnected.
    package var maxWait: Duration { .milliseconds(min(max(milliseconds ?? 0, 0), 1000)) }

    /// Returns the digest of a reply's line.
    package static func digest(of line: String) -> UInt64 { FNV1a.hash64(line.utf8) }
}
