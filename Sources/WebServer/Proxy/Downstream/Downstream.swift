internal import NIOCore

/// Where an app's answer goes: a visitor's connection, or one stream of it.
protocol AppVisitor: AnyObject {
    /// The answer of this request begins.
    func take(_ head: AppAnswerHead, of exchange: AppExchange)
    /// A part of its body.
    func take(_ content: ByteBuffer, of exchange: AppExchange)
    /// What was taken can go out: nothing more is here yet.
    func flush(_ exchange: AppExchange)
    /// All of it has come.
    func end(_ exchange: AppExchange)
    /// It breaks off.
    func breakOff(_ exchange: AppExchange)
    /// There is none, for this reason.
    func fail(_ exchange: AppExchange, _ failure: AppFailure)
    /// The app can take more of the request's body.
    func goOn(_ exchange: AppExchange)
    /// Whether the visitor can take more of the answer.
    func canTakeMore(of exchange: AppExchange) -> Bool
}

/// Why a visitor gets no answer from an app.
public enum AppFailure: Hashable, Sendable {
    /// No copy is well.
    case noCopy
    /// The copy that had the request broke off, and nobody knows how far it got.
    case broken
    /// It took too long.
    case late
    /// This node has too much to do.
    case busy
    /// All copies have too much to do.
    case full
    /// It would go round in a circle.
    case circle
}
