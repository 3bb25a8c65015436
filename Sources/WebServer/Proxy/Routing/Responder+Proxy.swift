internal import Balancing
internal import NIOCore
internal import SiteRules
internal import Wire

/// A request that an app is to answer.
struct AppErrand {
    let app: ServedApp
    /// What to ask it for, in place of what the visitor has asked for.
    var target: String?
    /// What to strip from the path.
    var stripped: PathPrefix?
    /// Whether the visitor needed a password of this node for it.
    var isGuarded = false
    /// Whether the visitor's password may be one for this node. Nobody outside the cluster learns it.
    var hidesPassword = false
}

/// What apps answer instead of the site.
extension Responder {
    /// What becomes of a request that is for an app; nil if it is for the site, or for the node itself.
    func appAnswer(_ head: RequestHead, in bytes: Span<UInt8>, for visitor: Visitor) -> Answer? {
        let table = apps.table
        guard !table.isEmpty, head.form == .path else { return nil }
        let isPlain = Self.isPlain(head.path, in: bytes)
        let host = table.hasHosts ? head.host.map { RuleRequest.host(of: bytes.text($0)) } : nil
        let mount: AppTable.Mount?
        if isPlain {
            mount = table.mount(host: host, path: head.path, of: bytes)
        } else {
            guard let path = Self.appPath(head.path, of: bytes) else { return nil }
            // All paths that are the node's own begin so.
            if path.utf8.dropFirst().first == UInt8(ascii: "."),
                StatusEndpoints.contains(path) || issuerAnswer(at: path) != nil
            {
                return nil
            }
            let decoded = Array(path.utf8)
            mount = table.mount(host: host, path: decoded.indices, of: decoded.span)
        }
        guard let mount else { return nil }
        let app = mount.app
        if !visitor.usesHTTPS, let address = secure.address(for: head, in: bytes) {
            let isRead = head.method == .get || head.method == .head
            return .response(redirect(to: address, isRead ? .movedPermanently : .permanentRedirect, "no-cache"))
        }
        var errand = AppErrand(app: app)
        if app.route.strips, mount.prefix.length > 0 {
            // At `/app`, a page's relative links would lead out of the app. Programs get their answer without a detour.
            if head.method == .get, mount.prefix.rest(of: head.path, in: bytes).isEmpty,
                RequestPurpose(head, in: bytes) == .page
            {
                let outer = visitor.forwardedPrefix(head, in: bytes) ?? ""
                let address = outer + mount.prefix.encoded + "/" + bytes.visibleText(head.query)
                return .response(redirect(to: address, .movedPermanently, "no-cache"))
            }
            errand.stripped = mount.prefix
        }
        guard !isPlain || privatePages.areAny else { return .app(errand) }
        guard let path = isPlain ? bytes.text(head.path) : Self.guardedPath(head.path, of: bytes) else {
            return .response(respond(to: .badRequest(.dots)))
        }
        var readings = isPlain ? [path] : [Self.appPath(head.path, of: bytes) ?? path, path]
        let target = errand.stripped?.rest(of: head.path, in: bytes) ?? head.path
        if target.count > 1, "/\\".utf8.contains(bytes[target.lowerBound + 1]) {
            // URL parsers take what follows `//` or `/\` for a host.
            let names = path.split(separator: "/").enumerated().filter { $0.offset != errand.stripped?.depth ?? 0 }
            readings.append("/" + names.map(\.element).joined(separator: "/"))
        }
        for path in readings {
            guard let area = privatePages.area(of: path) else { continue }
            if let refusal = refusal(area, head, in: bytes, for: visitor) {
                if refusal.question == nil { app.state.meter.add(.denied) }
                return refusal.question.map { .password($0) } ?? .response(refusal)
            }
            (errand.isGuarded, errand.hidesPassword) = (true, true)
        }
        return .app(errand)
    }

    /// Has another web server answer, as a rule of the site says.
    func fetch(
        _ target: String, from origin: WebOrigin, _ head: RequestHead, in bytes: Span<UInt8>, for visitor: Visitor,
        of content: SiteContent
    ) -> Response {
        guard let path = Self.appPath(head.path, of: bytes), let guarded = Self.guardedPath(head.path, of: bytes) else {
            return respond(to: .badRequest(.dots))
        }
        // Browsers send the password for one page to its neighbours, too.
        var errand = AppErrand(
            app: apps.outside(origin), target: target,
            hidesPassword: privatePages.areAny || content.headers.hasPasswords)
        for path in Set([path, guarded]) {
            if let area = privatePages.area(of: path) {
                if let refusal = refusal(area, head, in: bytes, for: visitor) { return refusal }
                errand.isGuarded = true
            }
            if let credentials = content.headers.credentials(for: path, path: nil) {
                if let refusal = refusal(credentials, head, in: bytes, for: visitor) { return refusal }
                errand.isGuarded = true
            }
        }
        var response = Response(ResponseHead(.ok))
        response.errand = errand
        return response
    }

    /// Whether a path says just what it is: nothing in it is encoded, and no step leads elsewhere.
    private static func isPlain(_ path: Range<Int>, in bytes: Span<UInt8>) -> Bool {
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
    private static func appPath(_ range: Range<Int>, of bytes: Span<UInt8>) -> String? {
        switch DecodedPath(range, of: bytes) {
        case .malformed: return nil
        case .path(let path): return path
        case .namesNothing:
            let path = RulePath.canonical(separated(range, of: bytes).utf8)
            return RulePath.decoded(path) ?? path
        }
    }

    /// The path as an app may read it, at its most careless: an encoded slash or a backslash parts names, and what follows a semicolon is no part of one.
    /// Nil if it has steps such as `..`, or isn't UTF-8: apps don't agree on where such a path leads, so nobody could say who may go there.
    private static func guardedPath(_ range: Range<Int>, of bytes: Span<UInt8>) -> String? {
        let text = separated(range, of: bytes).replacing("%5C", with: "/").replacing("%5c", with: "/")
        let names = text.replacing("\\", with: "/").split(separator: "/").map { name in
            RulePath.decoded("/" + name).map {
                String(decoding: $0.utf8.prefix { $0 != UInt8(ascii: ";") }, as: UTF8.self)
            }
        }
        guard !names.contains(where: { $0 == nil || $0 == "/." || $0 == "/.." }) else { return nil }
        return names.compactMap { $0 }.joined() + (names.isEmpty ? "/" : "")
    }

    private static func separated(_ range: Range<Int>, of bytes: Span<UInt8>) -> String {
        bytes.text(range).replacing("%2F", with: "/").replacing("%2f", with: "/")
    }

    /// What a visitor is told who gets no answer from an app.
    func respond(to failure: AppFailure, of app: AppRoute) -> Response {
        // Visitors need not know to which server a rule leads.
        let name = app.isOutside ? "The server that answers here" : "The app \(app.name)"
        let (status, text): (Status, String) =
            switch failure {
            case .noCopy where app.isOutside: (.badGateway, "\(name) can't be reached right now.")
            case .noCopy: (.unavailable, "\(name) isn't running right now. Try again in a moment.")
            case .busy: (.unavailable, "This node has too much to do right now. Try again in a moment.")
            case .full: (.unavailable, "\(name) has too much to do right now. Try again in a moment.")
            case .broken: (.badGateway, "\(name) ended before its answer was complete.")
            case .late: (.gatewayTimeout, "\(name) took too long to answer.")
            case .circle: (.loopDetected, "This request came back to where it began. \(name) leads here again.")
            }
        return BuiltInPages.response(status, text, node: node) {
            $0.add("Cache-Control", "no-store")
            if status == .unavailable { $0.add("Retry-After", "5") }
        }
    }
}
