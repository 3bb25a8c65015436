internal import NIOCore

/// A connection, whatever it speaks, as its event loop looks after it.
protocol ServedConnection: AnyObject {
    /// Whether a request or a response is under way. What the node asks itself does not count.
    var isBusy: Bool { get }
    /// How many bytes of responses are in memory because the client has not taken them.
    var bufferedByteCount: Int { get }
    /// Since when it has taken nothing of them, or next to nothing.
    var lastReadProgress: NIODeadline { get }
    /// Ends the connection if its client is too slow.
    func checkDeadlines(_ now: NIODeadline)
    /// The server stops: an idle connection ends, any other one with its next response.
    func stop()
    /// The server can't wait any longer.
    func abort()
}
