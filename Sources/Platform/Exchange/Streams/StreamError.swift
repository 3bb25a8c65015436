/// Why a connection to a peer ended.
enum StreamError: Error, Equatable {
    /// The peer closed the connection or could not be reached.
    case closed
    /// The peer did not respond in time.
    case timedOut
    /// The two nodes have no cluster key in common.
    case keyRefused
    /// The peer violated the protocol or speaks an unknown version of it.
    case malformed
}
