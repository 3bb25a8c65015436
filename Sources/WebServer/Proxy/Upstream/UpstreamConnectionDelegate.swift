internal import Balancing
internal import NIOCore

/// Who waits for an app's answer.
protocol UpstreamConnectionDelegate: AnyObject {
    /// The answer begins. For 101, all that comes then is the other protocol's.
    func didReceiveHead(_ head: UpstreamResponseHead)
    /// A part of the answer's body.
    func didReceiveBody(_ content: ByteBuffer)
    /// What has come can be passed on now: nothing more is here.
    func didCompleteRead()
    /// The whole answer is here.
    func didFinishResponse()
    /// No answer comes, or no more of it. `wasReused`: the connection had served another request before, and no head has come.
    func didFail(_ problem: UpstreamProblem, wasReused: Bool)
    /// The app can take more of the request's body.
    func upstreamDidBecomeWritable()
    /// Whether more of the answer can be passed on.
    var isDownstreamWritable: Bool { get }
    /// Whether another copy could still be asked. Then a short answer is held back until it is whole.
    var isRetryable: Bool { get }
}
