internal import HTTPCore
internal import NIOCore
internal import ReverseProxy

/// Serves the endpoints under `/.bramble/` for load balancers, monitoring and operators.
final class StatusEndpoints: Sendable {
    static let prefix = "/.bramble/"

    let node: NodeEndpoints
    let counters: ServerCounters

    init(node: NodeEndpoints, counters: ServerCounters) { (self.node, self.counters) = (node, counters) }

    /// Whether a decoded path is reserved for these endpoints, and so is never looked up in the site.
    static func contains(_ path: String) -> Bool {
        path.utf8.starts(with: prefix.utf8) || path.utf8.elementsEqual("/.bramble".utf8)
    }

    /// Responds to a GET of `path`. Untrusted clients get only the health, leader and backup states, which load
    /// balancers need.
    func respond(to path: String, query: String, authority: String?, apps: AppRegistry, for client: ClientInfo)
        -> Response
    {
        let isTrusted = node.isTrustedClient(client)
        switch path {
        case "/.bramble/health":
            let (serving, reason) = health(query: query, apps: apps)
            return probeResponse(serving, isTrusted ? reason : serving ? "serving" : "not serving")
        case "/.bramble/leader":
            let isLeader = node.isLeader() || isAddressedToOtherHolder(client)
            return probeResponse(isLeader, isLeader ? "leader" : "not the leader")
        case "/.bramble/backup":
            let isBackup = node.isBackup() && !isAddressedToOtherHolder(client)
            return probeResponse(isBackup, isBackup ? "backup" : "not a backup")
        case _ where path.hasPrefix(WebhookRequest.pathPrefix): return methodNotAllowedResponse(at: path)
        case _ where !isTrusted: return forbiddenResponse(to: client)
        case _ where UploadRequest.isUploadPath(path): return methodNotAllowedResponse(at: path)
        case "/.bramble": return Self.trailingSlashRedirect
        case "/.bramble/": return overviewResponse(for: client)
        case "/.bramble/dashboard": return dashboardRedirect(authority: authority, for: client)
        case "/.bramble/authority": return node.caCertificate().map(certificateDownload) ?? noCACertificateResponse
        case "/.bramble/metrics":
            return makeResponse(.ok, "text/plain; version=0.0.4; charset=utf-8", metrics())
        case "/.bramble/api/status":
            return makeResponse(.ok, "application/json", ByteBuffer(bytes: node.status()))
        default:
            return makeResponse(.notFound, "text/plain; charset=utf-8", "This page doesn't exist. See \(Self.prefix)\n")
        }
    }

    private func overviewResponse(for client: ClientInfo) -> Response {
        let hasDashboard = !client.cameThroughProxy && node.dashboardPorts() != (nil, nil)
        let page = OverviewPage.render(node.overview(), node: node.nodeName, hasDashboard: hasDashboard)
        return makeResponse(.ok, "text/html; charset=utf-8", ByteBuffer(string: page)) {
            $0.add("Content-Security-Policy", OverviewPage.contentSecurityPolicy)
        }
    }

    /// Redirects to the dashboard at the same host, with the same scheme if that has a port.
    private func dashboardRedirect(authority: String?, for client: ClientInfo) -> Response {
        let (ports, host) = (node.dashboardPorts(), authority.map(RequestHeaderRules.host) ?? "")
        let (http, https) = (ports.http.map { "http://\(host):\($0)/" }, ports.https.map { "https://\(host):\($0)/" })
        guard !client.cameThroughProxy, !host.isEmpty, let url = client.isSecure ? https ?? http : http ?? https else {
            let text =
                "There is no dashboard at this address. It opens only in the cluster's own network, and while the "
                + "setting dashboard.enabled is true.\n"
            return makeResponse(.notFound, "text/plain; charset=utf-8", text)
        }
        return makeResponse(.found, "text/plain; charset=utf-8", ByteBuffer()) { $0.add("Location", url) }
    }

    /// The node's health, and that of each app that the query names, as in `?app=shop&app=book`.
    ///
    /// An unknown app is like one that is down, so a typo shows at once, and visitors can't tell the two apart.
    private func health(query: String, apps: AppRegistry) -> (serving: Bool, reason: String) {
        let health = node.health()
        guard health.serving else { return health }
        for parameter in query.dropFirst().split(separator: "&") where parameter.hasPrefix("app=") {
            let name = String(parameter.dropFirst(4))
            if apps.canServe(name) { continue }
            return (false, apps.port(of: name) == nil ? "there is no such app" : "no node can serve the app \(name)")
        }
        return health
    }

    /// Whether the client connected to a floating address that another node holds, so that the query refers to that
    /// node.
    private func isAddressedToOtherHolder(_ client: ClientInfo) -> Bool {
        client.localAddress.map(node.isHeldByOtherNode) ?? false
    }

    /// The CA certificate as a download, with a media type that browsers and phones offer to install.
    private func certificateDownload(_ certificate: [UInt8]) -> Response {
        var head = ResponseHead(.ok)
        head.add("Content-Length", String(certificate.count))
        head.add("Content-Type", "application/x-x509-ca-cert")
        head.add("Content-Disposition", "attachment; filename=\"bramble-authority.crt\"")
        head.add("Cache-Control", "no-store")
        return Response(head, .memory(ByteBuffer(bytes: certificate)))
    }

    private var noCACertificateResponse: Response {
        makeResponse(
            .notFound, "text/plain; charset=utf-8",
            "This cluster has no authority of its own. Either it has just started, or the settings name other certificates.\n"
        )
    }

    /// The 405 response for `path`.
    func methodNotAllowedResponse(at path: String) -> Response {
        let takesBody = UploadRequest.isUploadPath(path) || path.hasPrefix(WebhookRequest.pathPrefix)
        let allowed = takesBody ? ["PUT", "POST"] : ["GET", "HEAD"]
        let text = "Only \(allowed.joined(separator: " and ")) are allowed here."
        return BuiltInPages.response(.methodNotAllowed, text, node: node.nodeName) {
            $0.add("Allow", allowed.joined(separator: ", "))
            $0.add("Cache-Control", "no-store")
        }
    }

    /// The 403 response, with a hint if the client is untrusted only because of the host name that it used.
    private func forbiddenResponse(to client: ClientInfo) -> Response {
        var ignoringHost = client
        ignoringHost.unverifiedHost = nil
        guard node.isTrustedClient(ignoringHost) else { return forbiddenResponse }
        return makeResponse(
            .forbidden, "text/plain; charset=utf-8",
            """
            This page isn't shown under this name, because a page on the Internet could use such a name to read it. Open it by \
            the IP address or the name that ends in .local. If the name is yours, add it to http.status_names with \
            `bramble config`.

            """)
    }

    private var forbiddenResponse: Response {
        makeResponse(
            .forbidden, "text/plain; charset=utf-8",
            """
            You aren't allowed to see this page. If this is your server, you can change that with \
            `bramble config set http.show_status_to`.

            """)
    }

    private static let trailingSlashRedirect: Response = {
        var head = ResponseHead(.movedPermanently)
        head.add("Content-Length", "0")
        head.add("Location", prefix)
        head.add("Cache-Control", "no-store")
        return Response(head)
    }()

    /// The plain-text answer to a load balancer's probe: 200 if `isOK`, otherwise 503.
    private func probeResponse(_ isOK: Bool, _ text: String) -> Response {
        makeResponse(isOK ? .ok : .serviceUnavailable, "text/plain; charset=utf-8", text + "\n")
    }

    private func makeResponse(_ status: ResponseStatus, _ type: String, _ text: String) -> Response {
        makeResponse(status, type, ByteBuffer(string: text))
    }

    private func makeResponse(
        _ status: ResponseStatus, _ type: String, _ content: ByteBuffer,
        addHeaders: (inout ResponseHead) -> Void = { _ in }
    ) -> Response {
        var head = ResponseHead(status)
        addHeaders(&head)
        head.add("Content-Length", String(content.readableBytes))
        head.add("Content-Type", type)
        head.add("Cache-Control", "no-store")
        return Response(head, .memory(content))
    }

    private func metrics() -> String {
        var text = node.metrics()
        if let last = text.utf8.last, last != UInt8(ascii: "\n") { text += "\n" }
        return text + counters.prometheusText
    }
}
