internal import NIOCore
internal import SiteRules
internal import Synchronization

extension LoopState {
    /// Counts a request that has just got its response. What the node asks itself doesn't count.
    func count(
        _ response: Response, to head: RequestHead, in bytes: Span<UInt8>, of visitor: Visitor,
        since arrival: NIODeadline
    ) {
        guard !visitor.isThisNode else { return }
        counters.latencies.count(.now() - arrival)
        guard let salt = visits.salt, var visit = Visit(head, in: bytes, of: visitor, response.head, salt: salt) else {
            return
        }
        // Each site has an `/about`.
        if let host = head.host, responder.site.hasHosts.load(ordering: .relaxed),
            let owner = responder.site.owner(of: RuleRequest.host(of: bytes.text(host)))
        {
            visit.path = owner + visit.path
        }
        visits.add(visit)
    }
}
