package import Alerting
package import ControlAPI
package import Exchange
package import Membership
package import Wire

/// Talks to the other nodes of this home.
package protocol PeerAccess: Sendable {
    /// Responses of any length, from and to the other nodes; nil while this node has no connection to them.
    var streams: PeerStreams? { get }
    /// What the present peers report. Doesn't block, and asks no job.
    var conditions: [Condition] { get }

    /// Sends a request with the permission `peers` to a member, which may be this node. The reply comes from the
    /// network, so escape its text.
    func send(_ request: any ControlOperation, to node: NodeID, timeout: Duration) async
        -> Result<ControlReply, NodeRPCError>
    /// Sends a request to all members that `isIncluded` accepts, this node too. Returns a response for each, in the
    /// order of the member list. Members that are known to be down cost no time.
    func broadcast(_ request: any ControlOperation, timeout: Duration, where isIncluded: (Member) -> Bool) async
        -> [PeerResponse]
}

extension PeerAccess {
    /// Sends a request, and returns its output; nil unless it has succeeded in time.
    package func output<Request: ControlOperation>(of request: Request, on node: NodeID, timeout: Duration) async
        -> Request.Output?
    {
        guard let reply = try? await send(request, to: node, timeout: timeout).get(), reply.ok else { return nil }
        return Request.output(of: reply)
    }
}

/// The limits of requests to other nodes.
package enum PeerLimits {
    /// How long to wait for each node by default.
    package static let defaultTimeout = Duration.seconds(4)
    /// The maximum number of requests in flight for one broadcast.
    package static let maxConcurrentRequests = 16
}
