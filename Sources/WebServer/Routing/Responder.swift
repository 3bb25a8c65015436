internal import Logging
internal import NIOCore
internal import Releases
internal import SiteRules
internal import Synchronization

/// Answers requests: the whole of what the server says, without how it is sent.
struct Responder: Sendable {
    private(set) var site: ServedSite
    let endpoints: StatusEndpoints
    /// What a draft does beyond what its files say: what the site does that it's for.
    private(set) var draftOptions: SiteOptions?
    var secure = SecureGate(nil)
    var privatePages = PrivatePages()
    /// Nil if only what the site has is sent.
    var live: LiveVersions?
    /// The largest upload in bytes.
    var largestUpload = UInt64.max
    /// Programs that answer for a part of the addresses.
    var apps = Apps()
    let logger: Logger

    private static let allowed = "GET, HEAD, OPTIONS"
    var node: String { endpoints.node.nodeName }

    /// What becomes of a request.
    enum Answer {
        case response(Response)
        /// Its body is wanted.
        case upload(@Sendable (UploadBody) -> Void)
        /// Its password must be compared first. Then it is to be asked again, by a visitor who has that.
        case password(PasswordQuestion)
        /// An app answers it.
        case app(AppErrand)
    }

    /// The answer to a request, whose head is at the beginning of `bytes`.
    func respond(to head: RequestHead, in bytes: Span<UInt8>, for visitor: Visitor) -> Answer {
        if let answer = appAnswer(head, in: bytes, for: visitor) { return answer }
        if head.method == .send, let offer = UploadOffer(head, in: bytes, from: visitor) {
            switch endpoints.node.upload(offer) {
            case .refuse(let answer): return .response(Response(answer))
            case .take(let take):
                let isTooLarge = offer.length.map { $0 > largestUpload } ?? false
                return isTooLarge ? .response(tooLarge) : .upload(take)
            }
        }
        let response = answer(head, in: bytes, for: visitor)
        if let question = response.question { return .password(question) }
        if let errand = response.errand { return .app(errand) }
        return .response(head.method == .head ? response.withoutBody : response)
    }

    /// The response to what is no valid request. `bytes` begin with it: a refused HEAD gets no body either (RFC 9110 §9.3.2).
    func respond(to refusal: Refusal, in bytes: Span<UInt8>) -> Response {
        let response = respond(to: refusal)
        return bytes.count > 5 && bytes.matches(0..<5, "HEAD ") ? response.withoutBody : response
    }

    func respond(to refusal: Refusal) -> Response {
        BuiltInPages.response(refusal.status, refusal.explanation, node: node)
    }

    private func answer(_ head: RequestHead, in bytes: Span<UInt8>, for visitor: Visitor) -> Response {
        if head.method == .unknown {
            return BuiltInPages.response(.notImplemented, "This server doesn't support this method.", node: node)
        }
        guard head.form == .path else { return head.method == .options ? options : methodNotAllowed }
        switch DecodedPath(head.path, of: bytes) {
        case .malformed: return respond(to: .badRequest(.percent))
        case .namesNothing: return answer(head, in: bytes, at: nil, for: visitor)
        case .path(let path): return answer(head, in: bytes, at: path, for: visitor)
        }
    }

    /// `path` is nil where no file can have it; a rule of the site may be for it all the same.
    private func answer(
        _ head: RequestHead, in bytes: Span<UInt8>, at path: String?, for visitor: Visitor
    ) -> Response {
        let isRead = head.method == .get || head.method == .head
        // All paths that aren't the site's begin so.
        let isOwn = path?.utf8.dropFirst().first == UInt8(ascii: ".")
        if isOwn, isRead, let path, let answer = issuerAnswer(at: path) { return answer }
        if isOwn, let path, StatusEndpoints.contains(path) {
            guard isRead else { return endpoints.methodNotAllowed(at: path) }
            return openDraft(at: path) ?? endpoints.respond(to: path, for: visitor.asking(head, in: bytes))
        }
        var response = siteAnswer(head, in: bytes, at: path, for: visitor)
        // Responses with a file have the site's headers already.
        switch response.head.status {
        case .ok, .partialContent, .notModified: break
        default: addSiteHeaders(to: &response.head, head, in: bytes, at: path)
        }
        return response
    }

    /// The site of the host that a request names, if that has its own. A draft goes before it.
    private func hostedSite(for head: RequestHead, in bytes: Span<UInt8>) -> ServedSite? {
        guard let host = head.host, site.hasHosts.load(ordering: .relaxed), draft(for: head, in: bytes) == nil else {
            return nil
        }
        return site.ownSite(at: RuleRequest.host(of: bytes.text(host)))
    }

    /// Applies `_headers` to a response that the server has made itself: a preflight's, a redirect, an error.
    private func addSiteHeaders(
        to response: inout ResponseHead, _ head: RequestHead, in bytes: Span<UInt8>, at path: String?
    ) {
        guard case .active(let live) = (hostedSite(for: head, in: bytes) ?? site).current else { return }
        let rules = (draft(for: head, in: bytes)?.content ?? live).headers
        guard !rules.isEmpty else { return }
        let request = RuleRequest(head, in: bytes, isSecure: false)
        // A path that no file can have may still match the rules of a private area.
        let isPrivate =
            path.map { privatePages.area(of: $0) != nil || rules.credentials(for: $0, path: nil) != nil } ?? true
        response.addMissing(
            rules.changes(for: request.path, host: request.host).fieldsWithoutFile(isPrivate: isPrivate))
    }

    private func siteAnswer(
        _ head: RequestHead, in bytes: Span<UInt8>, at path: String?, for visitor: Visitor
    ) -> Response {
        let isRead = head.method == .get || head.method == .head
        guard isRead || site.hasFetches else { return answerMethod(head) }
        if !visitor.usesHTTPS, let address = secure.address(for: head, in: bytes) {
            return redirect(to: address, isRead ? .movedPermanently : .permanentRedirect, "no-cache")
        }
        if let own = hostedSite(for: head, in: bytes) {
            if let reason = site.withheld { return unavailable(reason, for: visitor.asking(head, in: bytes)) }
            var responder = self
            responder.site = own
            return responder.siteAnswer(head, in: bytes, at: path, for: visitor)
        }
        switch site.current {
        // It may name folders of the node, keys or addresses.
        case .unavailable(let reason):
            return unavailable(reason, for: visitor.asking(head, in: bytes))
        case .active(let content):
            // What no file can have belongs to the whole site alone.
            return guarding(path ?? "/", head, in: bytes, for: visitor) {
                guard let draft = draft(for: head, in: bytes) else {
                    return answer(head, in: bytes, from: content, at: path, for: visitor)
                }
                guard let content = draft.content else {
                    return unavailable("This node doesn't have all of the draft yet. Try again in a moment.")
                }
                var responder = self
                responder.draftOptions = draft.host.map(site.options)
                return responder.answer(head, in: bytes, from: content, at: path, for: visitor)
            }
        }
    }

    func unreadable(_ error: StoreError) -> Response {
        logger.error("A file of the site can't be read.", metadata: ["reason": "\(error)"])
        return damaged
    }
}

extension Responder {
    func answerMethod(_ head: RequestHead) -> Response {
        head.method == .options ? options : methodNotAllowed
    }

    private var options: Response {
        var head = ResponseHead(.noContent)
        head.add("Allow", Self.allowed)
        return Response(head)
    }

    private var methodNotAllowed: Response {
        BuiltInPages.response(.methodNotAllowed, "You can read this site, but not change it.", node: node) {
            $0.add("Allow", Self.allowed)
        }
    }

    var damaged: Response {
        BuiltInPages.response(.internalError, "This node can't read the file. Its log shows why.", node: node) {
            $0.add("Cache-Control", "no-store")
        }
    }

    private func unavailable(_ reason: String, for visitor: Visitor) -> Response {
        unavailable(endpoints.node.isInsider(visitor) ? reason : "This site isn't available right now.")
    }

    private func unavailable(_ reason: String) -> Response {
        BuiltInPages.response(.unavailable, reason, node: node) {
            $0.add("Cache-Control", "no-store")
            $0.add("Retry-After", "5")
        }
    }
}
