internal import HTTPCore
internal import ReverseProxy
internal import Wire

/// The alternatives to a 503 when this node can't serve a site: waiting for it, or relaying the request to a peer.
///
/// The peer checks passwords too, because only it has the release's rules, and its settings may be newer.
struct SiteFallback {
    let relay: SiteRelay
    let client: ClientInfo

    /// Returns a placeholder response; nil if there is no alternative.
    /// - Parameters:
    ///   - unavailable: The site whose state prevents a response.
    ///   - showsReason: Whether the client gets the 503 with its reason if it has asked for this very node.
    func response(for site: SiteRelay.Site, unavailable: ServedSite?, showsReason: Bool) -> Response? {
        var response = Response(ResponseHead(.ok))
        if unavailable?.holdsRequests == true {
            response.isAwaitingSite = true
            return response
        }
        let isForCluster = client.connector != nil || client.localAddress.map(relay.isClusterAddress) == true
        // One hop at most, so that nodes with different views form no loop.
        guard !client.isRelayingPeer, isForCluster || !showsReason, let app = relay.app(for: site) else {
            return nil
        }
        var target = ProxyTarget(app: app)
        // Otherwise the peer would redirect the clients of an untrusted TLS proxy forever.
        target.assumesHTTPS = client.usesHTTPS && !client.isSecure
        response.proxyTarget = target
        return response
    }
}
