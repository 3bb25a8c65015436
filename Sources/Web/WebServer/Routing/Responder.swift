internal import HTTPCore
internal import Logging
internal import NIOCore
internal import Releases
internal import ReverseProxy
internal import SiteRules
internal import Synchronization

/// Routes requests and builds their responses, independent of the HTTP version and the transport.
struct Responder: Sendable {
    private(set) var site: ServedSite
    let endpoints: StatusEndpoints
    /// While serving a virtual host's site, the main site.
    private(set) var mainSite: ServedSite?
    /// While serving a draft for a virtual host, the options of that host's site.
    private(set) var draftOptions: SiteOptions?
    /// While responding to a suspended request, the result of verifying its password.
    private(set) var completedPasswordCheck: CompletedPasswordCheck?
    let httpsRedirector: HTTPSRedirector
    var privatePages = PrivatePages()
    /// Nil if only precompressed variants are served.
    var compressor: OnDemandCompressor?
    /// The apps to which matching requests are proxied.
    var apps = AppRegistry()
    let logger: Logger

    private static let allowedMethods = "GET, HEAD, OPTIONS"
    var nodeName: String { endpoints.node.nodeName }

    /// How the connection should handle a request.
    enum Decision {
        case response(Response)
        /// Stream the request body to this consumer.
        case upload(@Sendable (UploadBody) -> Void)
        /// Wait, then call the responder again, with the result of a password check if there was one.
        case suspend(RequestSuspension)
        /// Proxy the request to an app.
        case proxy(ProxyTarget)
    }

    /// Decides how to handle the request whose head is at the start of `bytes`.
    func respond(
        to head: RequestHead, in bytes: Span<UInt8>, for client: ClientInfo, maxUploadSize: UInt64,
        after check: CompletedPasswordCheck? = nil
    ) -> Decision {
        if let check {
            var responder = self
            responder.completedPasswordCheck = check
            return responder.respond(to: head, in: bytes, for: client, maxUploadSize: maxUploadSize)
        }
        if let decision = routeToApp(head, in: bytes, for: client) { return decision }
        if client.isLinkedHome {
            let response = unavailableResponse("The app isn't available right now. Try again in a moment.")
            return .response(head.method == .head ? response.withoutBody : response)
        }
        if head.method == .postOrPut, let upload = UploadRequest(head, in: bytes, from: client) {
            switch endpoints.node.decideUpload(upload) {
            case .reject(let rejection): return .response(Response(rejection))
            case .accept(let consumer):
                let isTooLarge = upload.contentLength.map { $0 > maxUploadSize } ?? false
                return isTooLarge ? .response(uploadTooLargeResponse) : .upload(consumer)
            }
        }
        if head.method == .postOrPut, let webhook = WebhookRequest(head, in: bytes, from: client) {
            switch endpoints.node.decideWebhook(webhook) {
            case .reject(let rejection): return .response(Response(rejection))
            case .accept(let consumer): return .upload(consumer)
            }
        }
        let response = route(head, in: bytes, for: client)
        if let check = response.pendingPasswordCheck { return .suspend(.password(check)) }
        if response.isAwaitingSite { return .suspend(.site) }
        if let target = response.proxyTarget { return .proxy(target) }
        return .response(head.method == .head ? response.withoutBody : response)
    }

    /// The error response for a rejected request at the start of `bytes`. A HEAD gets no body (RFC 9110 §9.3.2).
    func respond(to rejection: RequestRejection, in bytes: Span<UInt8>) -> Response {
        let response = respond(to: rejection)
        return bytes.count > 5 && bytes.matches(0..<5, "HEAD ") ? response.withoutBody : response
    }

    func respond(to rejection: RequestRejection) -> Response {
        BuiltInPages.response(rejection.status, rejection.explanation, node: nodeName)
    }

    private func route(_ head: RequestHead, in bytes: Span<UInt8>, for client: ClientInfo) -> Response {
        if head.method == .unknown {
            return BuiltInPages.response(.notImplemented, "This server doesn't support this method.", node: nodeName)
        }
        guard head.targetForm == .path else { return optionsOrMethodNotAllowed(head) }
        switch DecodedPath(head.path, of: bytes) {
        case .malformed: return respond(to: .badRequest(.percentEncoding))
        case .unrepresentable: return route(head, in: bytes, at: nil, for: client)
        case .path(let path): return route(head, in: bytes, at: path, for: client)
        }
    }

    /// Routes by decoded path. `path` is nil if it can't name a file; a site rule may still match.
    private func route(
        _ head: RequestHead, in bytes: Span<UInt8>, at path: String?, for client: ClientInfo
    ) -> Response {
        let isRead = head.method == .get || head.method == .head
        // All of the server's own paths start with `/.`.
        let mayBeReserved = path?.utf8.dropFirst().first == UInt8(ascii: ".")
        if mayBeReserved, isRead, let path, let challenge = acmeChallengeResponse(at: path, head, in: bytes) {
            return challenge
        }
        if mayBeReserved, let path, StatusEndpoints.contains(path) {
            guard isRead else { return endpoints.methodNotAllowedResponse(at: path) }
            return draftCookieResponse(at: path) ?? homeLinkResponse(at: path)
                ?? endpoints.respond(
                    to: path, query: bytes.text(head.query), authority: head.host.map { bytes.text($0) }, apps: apps,
                    for: client.withUnverifiedHost(head, in: bytes))
        }
        var response = serveSite(head, in: bytes, at: path, for: client)
        addSiteHeaders(to: &response, for: head, in: bytes, at: path)
        return response
    }

    /// Adds the fields from `_headers` to a generated response. File responses already have them.
    private func addSiteHeaders(
        to response: inout Response, for head: RequestHead, in bytes: Span<UInt8>, at path: String?
    ) {
        switch response.head.status {
        case .ok, .partialContent, .notModified:
            guard response.proxyTarget != nil else { return }
            response.proxyTarget?.errorHeaders = siteHeaders(for: head, in: bytes, at: path)
        default: response.head.addMissing(siteHeaders(for: head, in: bytes, at: path))
        }
    }

    /// The virtual host site for the request's host, if there is one. An open draft takes precedence.
    private func virtualHostSite(for head: RequestHead, in bytes: Span<UInt8>) -> ServedSite? {
        guard let host = head.host, site.hasVirtualHosts.load(ordering: .relaxed), draft(for: head, in: bytes) == nil
        else {
            return nil
        }
        return site.virtualHostSite(serving: RuleRequest.host(of: bytes.text(host)))
    }

    /// The fields from `_headers` for a response that the server generates: a preflight response, a redirect or an error.
    private func siteHeaders(for head: RequestHead, in bytes: Span<UInt8>, at path: String?) -> [HeaderChanges.Field] {
        guard case .active(let published) = (virtualHostSite(for: head, in: bytes) ?? site).effectiveState else {
            return []
        }
        let content = draft(for: head, in: bytes)?.content ?? published
        let rules = content.headers
        guard !rules.isEmpty else { return [] }
        let request = RuleRequest(head, in: bytes, isSecure: false)
        // A path that can't name a file may still be in a private area, so treat it as private.
        let isPrivate =
            path.map {
                privatePages.area(of: $0) != nil || privatePages.isClosed($0, in: content.release)
                    || rules.credentials(for: $0, path: nil) != nil
            } ?? true
        return rules.changes(for: request.path, host: request.host).fieldsForNonFileResponse(isPrivate: isPrivate)
    }

    /// Responds from the main site, a virtual host's site or a draft, after the HTTPS redirect and access checks.
    private func serveSite(
        _ head: RequestHead, in bytes: Span<UInt8>, at path: String?, for client: ClientInfo
    ) -> Response {
        let isRead = head.method == .get || head.method == .head
        // The rules of an unavailable site are unknown.
        guard isRead || site.hasProxyRules || isSiteUnavailable(for: head, in: bytes) else {
            return optionsOrMethodNotAllowed(head)
        }
        if !client.usesHTTPS, let location = httpsRedirector.location(for: head, in: bytes, of: client) {
            return redirect(to: location, isRead ? .movedPermanently : .permanentRedirect, "no-cache")
        }
        if let hostSite = virtualHostSite(for: head, in: bytes) {
            if let reason = site.hostSuspensionReason(forPeer: client.isRelayingPeer) {
                return fallBack(because: reason, head, in: bytes, at: path, for: client)
            }
            var responder = self
            (responder.site, responder.mainSite) = (hostSite, site)
            return responder.serveSite(head, in: bytes, at: path, for: client)
        }
        switch site.effectiveState {
        case .unavailable(let reason): return fallBack(because: reason, head, in: bytes, at: path, for: client)
        case .active(let content):
            // The closure below copies everything that it captures, so skip it if there are no private areas.
            guard privatePages.hasAreas else {
                return serveReleaseOrDraft(head, in: bytes, from: content, at: path, for: client)
            }
            // A path that can't name a file is covered only by an area for the whole site.
            return withAccessControl(path ?? "/", head, in: bytes, for: client) {
                serveReleaseOrDraft(head, in: bytes, from: content, at: path, for: client)
            }
        }
    }

    private func isSiteUnavailable(for head: RequestHead, in bytes: Span<UInt8>) -> Bool {
        site.suspensionReason != nil || (virtualHostSite(for: head, in: bytes) ?? site).notServingReason != nil
    }

    /// Holds or relays a request while `site` is unavailable, or else refuses it.
    private func fallBack(
        because reason: String, _ head: RequestHead, in bytes: Span<UInt8>, at path: String?, for client: ClientInfo
    ) -> Response {
        let host = (mainSite ?? site).canonicalHost(of: RuleRequest.host(of: bytes.text(head.host ?? 0..<0)))
        // Only trusted clients see the reason, which may mention the node's folders, keys or addresses.
        let isTrusted = endpoints.node.isTrustedClient(client.withUnverifiedHost(head, in: bytes))
        let response = SiteFallback(relay: apps.siteRelay, client: client).response(
            for: host.map { .host($0) } ?? .main, unavailable: site, showsReason: mainSite == nil && isTrusted)
        if let response {
            // The peer may not have heard of a private area yet.
            return response.isAwaitingSite
                ? response : withAccessControl(path ?? "/", head, in: bytes, for: client) { response }
        }
        guard head.method == .get || head.method == .head || site.hasProxyRules else {
            return optionsOrMethodNotAllowed(head)
        }
        return unavailableResponse(isTrusted ? reason : "This site isn't available right now.")
    }

    /// Responds from the draft that the client has opened, or else from `published`.
    private func serveReleaseOrDraft(
        _ head: RequestHead, in bytes: Span<UInt8>, from published: SiteContent, at path: String?,
        for client: ClientInfo
    ) -> Response {
        guard let draft = draft(for: head, in: bytes) else {
            return serveRelease(head, in: bytes, from: published, at: path, for: client)
        }
        guard let content = draft.content else {
            return SiteFallback(relay: apps.siteRelay, client: client)
                .response(for: .draft(key: draft.key), unavailable: nil, showsReason: false)
                ?? unavailableResponse("This node doesn't have all of the draft yet. Try again in a moment.")
        }
        var responder = self
        responder.draftOptions = draft.host.map(site.options)
        let isPage = RequestPurpose(head, in: bytes) == .navigation
        var head = head
        // A 304 would let the browser show its unmarked copy of an identical live page.
        if isPage { (head.acceptEncoding, head.ifNoneMatch) = (nil, []) }
        let response = responder.serveRelease(head, in: bytes, from: content, at: path, for: client)
        return isPage ? DraftBanner.adding(to: response) : response
    }

    /// Logs a file that can't be read, and returns the 500 response.
    func handleReadError(_ error: StoreError) -> Response {
        logger.error("A file of the site can't be read.", metadata: ["reason": "\(error)"])
        return fileUnreadableResponse
    }
}

extension Responder {
    func optionsOrMethodNotAllowed(_ head: RequestHead) -> Response {
        head.method == .options ? optionsResponse : methodNotAllowedResponse
    }

    private var optionsResponse: Response {
        var head = ResponseHead(.noContent)
        head.add("Allow", Self.allowedMethods)
        return Response(head)
    }

    private var methodNotAllowedResponse: Response {
        BuiltInPages.response(.methodNotAllowed, "You can read this site, but not change it.", node: nodeName) {
            $0.add("Allow", Self.allowedMethods)
        }
    }

    var fileUnreadableResponse: Response {
        BuiltInPages.response(.internalServerError, "This node can't read the file. Its log shows why.", node: nodeName)
        {
            $0.add("Cache-Control", "no-store")
        }
    }

    private func unavailableResponse(_ reason: String) -> Response {
        BuiltInPages.response(.serviceUnavailable, reason, node: nodeName) {
            $0.add("Cache-Control", "no-store")
            $0.add("Retry-After", "5")
        }
    }
}
