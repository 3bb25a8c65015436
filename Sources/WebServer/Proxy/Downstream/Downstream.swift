internal import NIOCore

/// Where an app's answer goes: a visitor's connection, or one stream of it.
protocol Downstream: AnyObject {
    /// The answer of this request begins.
    func writeResponseHead(_ head: UpstreamResponseHead, of exchange: ProxyExchange)
    /// A part of its body.
    func writeResponseBody(_ content: ByteBuffer, of exchange: ProxyExchange)
    /// What was taken can go out: nothing more is here yet.
    func flushResponse(_ exchange: ProxyExchange)
    /// All of it has come.
    func finishResponse(_ exchange: ProxyExchange)
    /// It breaks off.
    func abortResponse(_ exchange: ProxyExchange)
    /// There is none, for this reason.
    func sendErrorResponse(_ exchange: ProxyExchange, _ failure: ProxyFailure)
    /// The app can take more of the request's body.
    func resumeReading(_ exchange: ProxyExchange)
    /// Whether the visitor can take more of the answer.
    func canWriteResponse(of exchange: ProxyExchange) -> Bool
}

/// Why a visitor gets no answer from an app.
public enum ProxyFailure: Hashable, Sendable {
    /// No copy is well.
    case noHealthyUpstream
    /// The copy that had the request broke off, and nobody knows how far it got.
    case connectionBroken
    /// It took too long.
    case timedOut
    /// This node has too much to do.
    case nodeOverloaded
    /// All copies have too much to do.
    case upstreamsOverloaded
    /// It would go round in a circle.
    case loopDetected
}
