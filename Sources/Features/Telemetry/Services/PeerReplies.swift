internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Wire

/// One part of the other members' replies to a request.
struct PeerReplies<Part: Sendable> {
    /// Pages wait for the slowest node, and a node that was just unplugged still counts as alive.
    private static var timeout: Duration { .seconds(2) }

    let replies: [(part: Part, receivedAt: Instant)]
    /// The names of the members that have sent none, sorted.
    let missingNodes: [String]

    init(
        to request: TelemetryRequest, _ context: any FeatureContext,
        part: @escaping @Sendable (TelemetryRequest.Output) -> Part?
    ) async {
        let node = context.node.view.node
        let peers = node?.knownMembers.filter { $0.id != node?.session.node } ?? []
        let timeout = Self.timeout
        let results = await peers.concurrentMap(limit: PeerLimits.maxConcurrentRequests) { peer in
            let reply = await context.peers.output(of: request, on: peer.id, timeout: timeout)
            return (name: peer.info.name, part: reply.flatMap(part), at: MonotonicClock.now())
        }
        replies = results.compactMap { result in result.part.map { ($0, result.at) } }
        missingNodes = results.filter { $0.part == nil }.map { $0.name }.sorted(by: NameOrder.isBefore)
    }
}
