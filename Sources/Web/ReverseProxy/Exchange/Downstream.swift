package import NIOCore

/// The client side of a ``ProxyExchange``: an HTTP/1 connection, or an HTTP/2 connection with a stream per exchange.
package protocol Downstream: AnyObject {
    /// Writes the response head.
    func writeResponseHead(_ head: UpstreamResponseHead, of exchange: ProxyExchange)
    /// Writes a part of the response body.
    func writeResponseBody(_ content: ByteBuffer, of exchange: ProxyExchange)
    /// Flushes what was written, because no more upstream data is available yet.
    func flushResponse(_ exchange: ProxyExchange)
    /// Ends the response normally.
    func finishResponse(_ exchange: ProxyExchange)
    /// Aborts a response that has already started.
    func abortResponse(_ exchange: ProxyExchange)
    /// Sends an error page, because the exchange failed before a response started.
    func sendErrorResponse(_ exchange: ProxyExchange, _ failure: ProxyFailure)
    /// Resumes reading the request body, because the upstream is writable.
    func resumeReading(_ exchange: ProxyExchange)
    /// Whether the client can accept more of the response. False applies backpressure to the upstream.
    func canWriteResponse(of exchange: ProxyExchange) -> Bool
}

/// Why a proxied request failed.
public enum ProxyFailure: Hashable, Sendable {
    /// No upstream is healthy.
    case noHealthyUpstream
    /// The upstream connection broke, and it is unknown how much of the request was processed.
    case connectionBroken
    /// The upstream exceeded the response timeout or the idle timeout.
    case timedOut
    /// This node lacks the resources for another upstream connection.
    case nodeOverloaded
    /// All upstreams are at their limit, and the queue is full or the request waited too long.
    case upstreamsOverloaded
    /// The request is in a forwarding loop.
    case loopDetected
}
