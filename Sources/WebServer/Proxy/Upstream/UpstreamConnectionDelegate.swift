internal import Balancing
internal import NIOCore

/// Who waits for an app's answer.
protocol AppListener: AnyObject {
    /// The answer begins. For 101, all that comes then is the other protocol's.
    func appAnswered(_ head: AppAnswerHead)
    /// A part of the answer's body.
    func appSent(_ content: ByteBuffer)
    /// What has come can be passed on now: nothing more is here.
    func appPauses()
    /// The whole answer is here.
    func appEnded()
    /// No answer comes, or no more of it. `wasReused`: the connection had served another request before, and no head has come.
    func appFailed(_ problem: CopyProblem, wasReused: Bool)
    /// The app can take more of the request's body.
    func appHasRoom()
    /// Whether more of the answer can be passed on.
    var canTakeMore: Bool { get }
    /// Whether another copy could still be asked. Then a short answer is held back until it is whole.
    var isRepeatable: Bool { get }
}
