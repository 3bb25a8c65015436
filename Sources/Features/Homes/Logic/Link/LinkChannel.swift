/// An independent stream of messages on a link. Each has its own flow control, and they take turns on the line.
///
/// The numbers are part of the protocol. A version discards the messages of channels that it doesn't know.
public enum LinkChannel: UInt8, Hashable, Sendable, CaseIterable {
    /// The list of homes, and the exchange in which a home joins.
    case homes = 0
    /// Requests and their responses.
    case requests = 1
    /// The state that the homes share.
    case state = 2
    /// The objects of releases.
    case objects = 3
    /// Connections to an app in another home.
    case upstreams = 4
    /// The state of the jobs that one home runs for all.
    case jobs = 5

    /// The maximum size of a message, in bytes.
    public static let maxMessageSize = 1 << 20
}
