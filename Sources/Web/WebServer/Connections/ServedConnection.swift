internal import NIOCore

/// A client connection of any protocol, as tracked by its ``EventLoopState``.
protocol ServedConnection: AnyObject {
    /// Whether a request or response is in flight. The node's own requests don't count.
    var isBusy: Bool { get }
    /// The number of bytes buffered in memory for this connection, mainly responses that the client hasn't read.
    var bufferedByteCount: Int { get }
    /// When the client last made progress in reading its responses.
    var lastReadProgress: NIODeadline { get }
    /// Closes the connection if one of its timeouts has expired.
    func checkDeadlines(_ now: NIODeadline)
    /// Closes gracefully: an idle connection now, a busy one after its next response.
    func closeGracefully()
    /// Closes the connection immediately, dropping whatever is in flight.
    func abort()
}
