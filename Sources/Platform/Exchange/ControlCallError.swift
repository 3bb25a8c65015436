/// Why a peer gave no response to a control request.
package enum ControlCallError: Error, Equatable, Sendable {
    /// The peer couldn't be reached, didn't respond in time, or violated the protocol.
    case unreachable
    /// The peer's version doesn't know control requests, or not this one.
    case unsupported
    /// The request is over the limit, and wasn't sent.
    case requestTooLarge
}
