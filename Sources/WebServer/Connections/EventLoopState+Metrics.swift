internal import NIOCore
internal import SiteRules
internal import Synchronization

extension EventLoopState {
    /// Counts a request that has just got its response. What the node asks itself doesn't count.
    func recordRequest(
        _ response: Response, to head: RequestHead, in bytes: Span<UInt8>, of client: ClientInfo,
        since arrival: NIODeadline
    ) {
        guard !client.isThisNode else { return }
        counters.latencies.record(.now() - arrival)
        guard let salt = visits.salt, var visit = Visit(head, in: bytes, of: client, response.head, salt: salt) else {
            return
        }
        // Each site has an `/about`.
        if let host = head.host, responder.site.hasVirtualHosts.load(ordering: .relaxed),
            let siteHost = responder.site.canonicalHost(of: RuleRequest.host(of: bytes.text(host)))
        {
            visit.path = siteHost + visit.path
        }
        visits.add(visit)
    }
}
