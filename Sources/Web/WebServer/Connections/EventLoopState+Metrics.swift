internal import HTTPCore
internal import NIOCore
internal import SiteRules
internal import Synchronization

extension EventLoopState {
    /// Whether a node of this cluster has sent the request to check what visitors get. It has a `Range`, unless a CDN has
    /// removed that from the health request.
    func isClusterCheck(_ head: RequestHead, in bytes: Span<UInt8>) -> Bool {
        guard head.range.map({ bytes.matches($0, "bytes=0-4095") }) ?? bytes.matches(head.path, "/.bramble/health"),
            head.method == .get, head.query.isEmpty,
            let token = HeaderLookup(head).value(of: "x-bramble-check", in: bytes),
            HeaderLookup(head).value(of: "authorization", in: bytes) == nil
        else { return false }
        return responder.endpoints.node.isCheckToken(bytes.text(token), bytes.text(head.path))
    }

    /// Records the latency and the visit for an answered request. The node's own requests are skipped.
    func recordRequest(
        _ response: Response, to head: RequestHead, in bytes: Span<UInt8>, of client: ClientInfo,
        since arrival: NIODeadline
    ) {
        guard !client.isThisNode else { return }
        counters.latencies.record(.now() - arrival)
        guard let salt = visits.salt, var visit = Visit(head, in: bytes, of: client, response.head, salt: salt) else {
            return
        }
        // Prefix the host, because different sites have the same paths.
        if let host = head.host, responder.site.hasVirtualHosts.load(ordering: .relaxed),
            let siteHost = responder.site.canonicalHost(of: RuleRequest.host(of: bytes.text(host)))
        {
            visit.path = siteHost + visit.path
        }
        visits.add(visit)
    }
}
