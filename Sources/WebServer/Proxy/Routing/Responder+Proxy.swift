internal import Balancing
internal import NIOCore
internal import SiteRules
internal import Wire

/// A request that an app is to answer.
struct ProxyTarget {
    let app: ProxiedApp
    /// What to ask it for, in place of what the visitor has asked for.
    var rewrittenTarget: String?
    /// What to strip from the path.
    var strippedPrefix: PathPrefix?
    /// Whether the visitor needed a password of this node for it.
    var isPasswordProtected = false
    /// Whether the visitor's password may be one for this node. Nobody outside the cluster learns it.
    var hidesPassword = false
}

/// What apps answer instead of the site.
extension Responder {
    /// What becomes of a request that is for an app; nil if it is for the site, or for the node itself.
    func routeToApp(_ head: RequestHead, in bytes: Span<UInt8>, for client: ClientInfo) -> Decision? {
        let table = apps.table
        guard !table.isEmpty, head.targetForm == .path else { return nil }
        let isPlain = Self.isPlainPath(head.path, in: bytes)
        let host = table.hasHostRoutes ? head.host.map { RuleRequest.host(of: bytes.text($0)) } : nil
        let mount: AppRoutingTable.Mount?
        if isPlain {
            mount = table.mount(host: host, path: head.path, of: bytes)
        } else {
            guard let path = Self.routingPath(head.path, of: bytes) else { return nil }
            // All paths that are the node's own begin so.
            if path.utf8.dropFirst().first == UInt8(ascii: "."),
                StatusEndpoints.contains(path) || acmeChallengeResponse(at: path) != nil
            {
                return nil
            }
            let decoded = Array(path.utf8)
            mount = table.mount(host: host, path: decoded.indices, of: decoded.span)
        }
        guard let mount else { return nil }
        let app = mount.app
        if !client.usesHTTPS, let address = httpsRedirector.location(for: head, in: bytes) {
            let isGetOrHead = head.method == .get || head.method == .head
            return .response(redirect(to: address, isGetOrHead ? .movedPermanently : .permanentRedirect, "no-cache"))
        }
        var proxyTarget = ProxyTarget(app: app)
        if app.route.stripsPrefix, mount.prefix.length > 0 {
            // At `/app`, a page's relative links would lead out of the app. Programs get their answer without a detour.
            if head.method == .get, mount.prefix.remainder(of: head.path, in: bytes).isEmpty,
                RequestPurpose(head, in: bytes) == .navigation
            {
                let outerPrefix = client.forwardedPrefix(head, in: bytes) ?? ""
                let address = outerPrefix + mount.prefix.encoded + "/" + bytes.percentEncodedText(head.query)
                return .response(redirect(to: address, .movedPermanently, "no-cache"))
            }
            proxyTarget.strippedPrefix = mount.prefix
        }
        guard !isPlain || privatePages.hasAreas else { return .proxy(proxyTarget) }
        guard let path = isPlain ? bytes.text(head.path) : Self.accessControlPath(head.path, of: bytes) else {
            return .response(respond(to: .badRequest(.ambiguousPath)))
        }
        var interpretations = isPlain ? [path] : [Self.routingPath(head.path, of: bytes) ?? path, path]
        let target = proxyTarget.strippedPrefix?.remainder(of: head.path, in: bytes) ?? head.path
        if target.count > 1, "/\\".utf8.contains(bytes[target.lowerBound + 1]) {
            // URL parsers take what follows `//` or `/\` for a host.
            let segments = path.split(separator: "/").enumerated().filter {
                $0.offset != proxyTarget.strippedPrefix?.depth ?? 0
            }
            interpretations.append("/" + segments.map(\.element).joined(separator: "/"))
        }
        for path in interpretations {
            guard let area = privatePages.area(of: path) else { continue }
            if let refusal = accessDeniedResponse(area, head, in: bytes, for: client) {
                if refusal.pendingPasswordCheck == nil { app.state.meter.add(.unauthorized) }
                return refusal.pendingPasswordCheck.map { .verifyPassword($0) } ?? .response(refusal)
            }
            (proxyTarget.isPasswordProtected, proxyTarget.hidesPassword) = (true, true)
        }
        return .proxy(proxyTarget)
    }

    /// Has another web server answer, as a rule of the site says.
    func routeToExternalServer(
        _ target: String, from origin: WebOrigin, _ head: RequestHead, in bytes: Span<UInt8>, for client: ClientInfo,
        of content: SiteContent
    ) -> Response {
        guard let path = Self.routingPath(head.path, of: bytes),
            let checkedPath = Self.accessControlPath(head.path, of: bytes)
        else {
            return respond(to: .badRequest(.ambiguousPath))
        }
        // Browsers send the password for one page to its neighbours, too.
        var proxyTarget = ProxyTarget(
            app: apps.externalApp(origin), rewrittenTarget: target,
            hidesPassword: privatePages.hasAreas || content.headers.hasPasswords)
        for path in Set([path, checkedPath]) {
            if let area = privatePages.area(of: path) {
                if let refusal = accessDeniedResponse(area, head, in: bytes, for: client) { return refusal }
                proxyTarget.isPasswordProtected = true
            }
            if let credentials = content.headers.credentials(for: path, path: nil) {
                if let refusal = accessDeniedResponse(credentials, head, in: bytes, for: client) { return refusal }
                proxyTarget.isPasswordProtected = true
            }
        }
        var response = Response(ResponseHead(.ok))
        response.proxyTarget = proxyTarget
        return response
    }

    /// Whether a path says just what it is: nothing in it is encoded, and no step leads elsewhere.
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

    /// The decoded path; nil if it is malformed.
    private static func routingPath(_ range: Range<Int>, of bytes: Span<UInt8>) -> String? {
        switch DecodedPath(range, of: bytes) {
        case .malformed: return nil
        case .path(let path): return path
        case .unrepresentable:
            let path = RulePath.canonical(decodingSlashes(range, of: bytes).utf8)
            return RulePath.decoded(path) ?? path
        }
    }

    /// The path as an app may read it, at its most careless: an encoded slash or a backslash parts names, and what follows a semicolon is no part of one.
    /// Nil if it has steps such as `..`, or isn't UTF-8: apps don't agree on where such a path leads, so nobody could say who may go there.
    private static func accessControlPath(_ range: Range<Int>, of bytes: Span<UInt8>) -> String? {
        let text = decodingSlashes(range, of: bytes).replacing("%5C", with: "/").replacing("%5c", with: "/")
        let segments = text.replacing("\\", with: "/").split(separator: "/").map { name in
            RulePath.decoded("/" + name).map {
                String(decoding: $0.utf8.prefix { $0 != UInt8(ascii: ";") }, as: UTF8.self)
            }
        }
        guard !segments.contains(where: { $0 == nil || $0 == "/." || $0 == "/.." }) else { return nil }
        return segments.compactMap { $0 }.joined() + (segments.isEmpty ? "/" : "")
    }

    private static func decodingSlashes(_ range: Range<Int>, of bytes: Span<UInt8>) -> String {
        bytes.text(range).replacing("%2F", with: "/").replacing("%2f", with: "/")
    }

    /// What a visitor is told who gets no answer from an app.
    func respond(to failure: ProxyFailure, of app: AppRoute) -> Response {
        // Visitors need not know to which server a rule leads.
        let name = app.isExternal ? "The server that answers here" : "The app \(app.name)"
        let (status, text): (ResponseStatus, String) =
            switch failure {
            case .noHealthyUpstream where app.isExternal: (.badGateway, "\(name) can't be reached right now.")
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
        }
    }
}
