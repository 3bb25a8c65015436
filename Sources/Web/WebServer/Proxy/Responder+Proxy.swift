internal import HTTPCore
internal import NIOCore
internal import ReverseProxy
internal import SiteRules
internal import Wire

/// Routing of requests to apps and external servers.
extension Responder {
    /// Routes a request to an app, after redirects and password checks; nil if it is for the site or the node itself.
    func routeToApp(_ head: RequestHead, in bytes: Span<UInt8>, for client: ClientInfo) -> Decision? {
        let table = apps.table
        guard !table.isEmpty, head.targetForm == .path else { return nil }
        let isPlain = Self.isPlainPath(head.path, in: bytes)
        var host: String?
        if table.hasHostRoutes, let range = head.host {
            host = RuleRequest.withoutTrailingDot(RuleRequest.host(of: bytes.text(range)))
        }
        let mount: AppRoutingTable.Mount?
        if isPlain {
            mount = table.mount(host: host, path: head.path, of: bytes)
        } else {
            guard let path = Self.routingPath(head.path, of: bytes) else { return nil }
            // All of the node's own endpoints start with a dot.
            if path.utf8.dropFirst().first == UInt8(ascii: "."),
                StatusEndpoints.contains(path) || acmeChallengeResponse(at: path, head, in: bytes) != nil
            {
                return nil
            }
            let decoded = Array(path.utf8)
            mount = table.mount(host: host, path: decoded.indices, of: decoded.span)
        }
        guard let mount, !client.isLinkedHome || mount.app.route.servesOtherHomes else { return nil }
        let app = mount.app
        if !client.usesHTTPS, let location = httpsRedirector.location(for: head, in: bytes, of: client) {
            let isGetOrHead = head.method == .get || head.method == .head
            return .response(redirect(to: location, isGetOrHead ? .movedPermanently : .permanentRedirect, "no-cache"))
        }
        var proxyTarget = ProxyTarget(app: app)
        if app.route.stripsPrefix, mount.prefix.length > 0 {
            // At `/app` without a slash, a page's relative links would leave the app. API clients aren't redirected.
            if head.method == .get, mount.prefix.remainder(of: head.path, in: bytes).isEmpty,
                RequestPurpose(head, in: bytes) == .navigation
            {
                let outerPrefix = client.forwardedPrefix(head, in: bytes) ?? ""
                let location = outerPrefix + mount.prefix.encoded + "/" + bytes.percentEncodedText(head.query)
                return .response(redirect(to: location, .movedPermanently, "no-cache"))
            }
            proxyTarget.strippedPrefix = mount.prefix
        }
        guard !isPlain || privatePages.hasAreas else { return .proxy(proxyTarget) }
        let requiresUTF8 = !isPlain && privatePages.protectsPart(of: app.route)
        let checkedPath: String? =
            isPlain ? bytes.text(head.path) : Self.accessControlPath(head.path, of: bytes, requiresUTF8: requiresUTF8)
        guard let path = checkedPath else { return .response(respond(to: .badRequest(.ambiguousPath))) }
        var interpretations = isPlain ? [path] : [Self.routingPath(head.path, of: bytes) ?? path, path]
        let target = proxyTarget.strippedPrefix?.remainder(of: head.path, in: bytes) ?? head.path
        if target.count > 1, "/\\".utf8.contains(bytes[target.lowerBound + 1]) {
            // URL parsers treat what follows `//` or `/\` as a host.
            let segments = path.split(separator: "/").enumerated().filter {
                $0.offset != proxyTarget.strippedPrefix?.depth ?? 0
            }
            interpretations.append("/" + segments.map(\.element).joined(separator: "/"))
        }
        for path in interpretations {
            guard let area = privatePages.area(of: path) else { continue }
            if let rejection = accessDeniedResponse(area, head, in: bytes, for: client) {
                if rejection.pendingPasswordCheck == nil { app.recordUnauthorized() }
                return rejection.pendingPasswordCheck.map { .suspend(.password($0)) } ?? .response(rejection)
            }
            (proxyTarget.isPasswordProtected, proxyTarget.mayContainNodePassword) = (true, true)
        }
        return .proxy(proxyTarget)
    }

    /// Checks passwords for a site's proxy rule. Returns a rejection, or a placeholder response with `proxyTarget` set.
    func routeToExternalServer(
        _ target: String, from origin: WebOrigin, _ head: RequestHead, in bytes: Span<UInt8>, for client: ClientInfo,
        of content: SiteContent
    ) -> Response {
        let hasPasswords =
            privatePages.hasAreas || content.headers.hasPasswords
            || !privatePages.closedAreas(in: content.release).isEmpty
        guard let path = Self.routingPath(head.path, of: bytes),
            let checkedPath = Self.accessControlPath(head.path, of: bytes, requiresUTF8: hasPasswords)
        else {
            return respond(to: .badRequest(.ambiguousPath))
        }
        // Browsers also send one page's password with requests for sibling paths.
        var proxyTarget = ProxyTarget(
            app: apps.externalApp(origin), rewrittenTarget: target, mayContainNodePassword: hasPasswords)
        for path in Set([path, checkedPath]) {
            if let area = privatePages.area(of: path) {
                if let rejection = accessDeniedResponse(area, head, in: bytes, for: client) { return rejection }
                proxyTarget.isPasswordProtected = true
            }
            if privatePages.isClosed(path, in: content.release) { return unauthorizedResponse }
            if let credentials = content.headers.credentials(for: path, path: nil) {
                if let rejection = accessDeniedResponse(credentials, head, in: bytes, for: client) { return rejection }
                proxyTarget.isPasswordProtected = true
            }
        }
        var response = Response(ResponseHead(.ok))
        response.proxyTarget = proxyTarget
        return response
    }

    /// Whether a path needs no decoding or normalization: it has no escapes, dot segments or doubled slashes.
    private static func isPlainPath(_ path: Range<Int>, in bytes: Span<UInt8>) -> Bool {
        var previous: UInt8 = 0
        for index in path {
            let byte = bytes[index]
            switch byte {
            case UInt8(ascii: "%"), UInt8(ascii: ";"), UInt8(ascii: "\\"), 0x7F...: return false
            case UInt8(ascii: "/"), UInt8(ascii: "."): if previous == UInt8(ascii: "/") { return false }
            default: break
            }
            previous = byte
        }
        return !path.isEmpty
    }

    /// The decoded path that is matched against the apps' prefixes; nil if it is malformed.
    private static func routingPath(_ range: Range<Int>, of bytes: Span<UInt8>) -> String? {
        switch DecodedPath(range, of: bytes) {
        case .malformed: return nil
        case .path(let path): return path
        case .unrepresentable:
            let path = RulePath.canonical(decodingSlashes(range, of: bytes).utf8)
            return RulePath.decodedLossily(path) ?? path
        }
    }

    /// The path for access checks, as the most lenient app would read it: encoded slashes and backslashes separate
    /// segments, and a semicolon ends one.
    ///
    /// Nil if the path has dot segments: apps resolve them differently, so access can't be checked. With
    /// `requiresUTF8`, also nil for other encodings, in which an app might read the name of a private page.
    private static func accessControlPath(_ range: Range<Int>, of bytes: Span<UInt8>, requiresUTF8: Bool) -> String? {
        let decode: (String) -> String? = { requiresUTF8 ? RulePath.decoded($0) : RulePath.decodedLossily($0) }
        let text = decodingSlashes(range, of: bytes).replacing("%5C", with: "/").replacing("%5c", with: "/")
        let segments = text.replacing("\\", with: "/").split(separator: "/").map { name in
            decode("/" + name).map {
                String(decoding: $0.utf8.prefix { $0 != UInt8(ascii: ";") }, as: UTF8.self)
            }
        }
        guard !segments.contains(where: { $0 == nil || $0 == "/." || $0 == "/.." }) else { return nil }
        return segments.compactMap { $0 }.joined() + (segments.isEmpty ? "/" : "")
    }

    private static func decodingSlashes(_ range: Range<Int>, of bytes: Span<UInt8>) -> String {
        bytes.text(range).replacing("%2F", with: "/").replacing("%2f", with: "/")
    }

    /// The error page for a failed proxied request.
    func respond(to failure: ProxyFailure, of exchange: ProxyExchange) -> Response {
        let app = exchange.route
        // Don't reveal to clients which server a rule proxies to.
        let name = app.isExternal || app.isSiteRelay ? "The server that answers here" : "The app \(app.name)"
        let (status, text): (ResponseStatus, String) =
            switch failure {
            case .noHealthyUpstream where app.isExternal: (.badGateway, "\(name) can't be reached right now.")
            case .noHealthyUpstream where app.isSiteRelay: (.serviceUnavailable, "This site isn't available right now.")
            case .noHealthyUpstream: (.serviceUnavailable, "\(name) isn't running right now. Try again in a moment.")
            case .nodeOverloaded:
                (.serviceUnavailable, "This node has too much to do right now. Try again in a moment.")
            case .upstreamsOverloaded:
                (.serviceUnavailable, "\(name) has too much to do right now. Try again in a moment.")
            case .connectionBroken: (.badGateway, "\(name) ended before its answer was complete.")
            case .timedOut: (.gatewayTimeout, "\(name) took too long to answer.")
            case .loopDetected: (.loopDetected, "This request came back to where it began. \(name) leads here again.")
            }
        return BuiltInPages.response(status, text, node: nodeName) {
            $0.add("Cache-Control", "no-store")
            if status == .serviceUnavailable { $0.add("Retry-After", "5") }
            $0.addMissing(exchange.request.errorHeaders)
        }
    }
}
