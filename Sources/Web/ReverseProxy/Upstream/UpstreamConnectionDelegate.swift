internal import Balancing
internal import NIOCore

/// Receives the response from an ``UpstreamConnection``.
protocol UpstreamConnectionDelegate: AnyObject {
    /// The final response head has arrived. After a 101, all further bytes belong to the upgraded protocol.
    func didReceiveHead(_ head: UpstreamResponseHead)
    /// A part of the response body has arrived.
    func didReceiveBody(_ content: ByteBuffer)
    /// All available input has been delivered, so this is the time to flush.
    func didCompleteRead()
    /// The response is complete.
    func didFinishResponse()
    /// The response is missing or truncated. `wasReused` means that a reused connection failed before any head arrived.
    func didFail(_ problem: UpstreamProblem, wasReused: Bool)
    /// The upstream can accept more of the request body.
    func upstreamDidBecomeWritable()
    /// Whether more of the response can be forwarded. False applies backpressure to the upstream.
    var isDownstreamWritable: Bool { get }
    /// Whether the request could still be retried. If so, a small response is buffered until it is complete.
    var isRetryable: Bool { get }
}
