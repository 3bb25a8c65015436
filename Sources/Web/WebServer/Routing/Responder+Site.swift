internal import HTTPCore
internal import NIOCore
internal import Releases
internal import SiteRules

/// Serves the static site.
extension Responder {
    /// Responds from one release. `path` is nil if it can't name a file.
    func serveRelease(
        _ head: RequestHead, in bytes: Span<UInt8>, from content: SiteContent, at path: String?, for client: ClientInfo
    ) -> Response {
        if privatePages.isClosed(path ?? "/", in: content.release) { return unauthorizedResponse }
        do throws(StoreError) {
            var resolution = SiteContent.Resolution.noMatch
            if let path {
                resolution = try content.resolve(at: path) { RuleRequest(head, in: bytes, isSecure: client.usesHTTPS) }
            }
            guard head.method == .get || head.method == .head else {
                if case .noMatch = resolution {
                    let request = RuleRequest(head, in: bytes, isSecure: client.usesHTTPS)
                    resolution = try content.resolveRule(for: request) ?? .noMatch
                }
                // Only a proxy rule can handle methods other than GET and HEAD.
                guard case .proxy = resolution else { return optionsOrMethodNotAllowed(head) }
                return respond(to: head, in: bytes, for: client, with: resolution, of: content)
            }
            if case .noMatch = resolution {
                return try serveMissingFile(head, in: bytes, from: content, at: path, client)
            }
            return respond(to: head, in: bytes, for: client, with: resolution, of: content)
        } catch {
            return handleReadError(error)
        }
    }

    /// Responds when no file matches. Tries a hashed file from an adjacent release, the redirect rules, a directory
    /// listing, the fallback page, the path in another case, and finally 404.
    private func serveMissingFile(
        _ head: RequestHead, in bytes: Span<UInt8>, from content: SiteContent, at path: String?, _ client: ClientInfo
    ) throws(StoreError) -> Response {
        let request = RuleRequest(head, in: bytes, isSecure: client.usesHTTPS)
        if let path, !content.isDraft, let other = try site.fileInAdjacentRelease(at: path) {
            // The current release may require a password where the other one didn't.
            let credentials = content.headers.credentials(for: path, path: nil)
            return credentials.flatMap { accessDeniedResponse($0, head, in: bytes, for: client) }
                ?? respond(to: head, in: bytes, for: client, with: .file(other.file), of: other.content)
        }
        let caseRedirect = CaseRedirect(content: content, privatePages: privatePages, request: request)
        if var resolution = try content.resolveRule(for: request) {
            if case .errorPage(_, .notFound) = resolution { resolution = caseRedirect.resolve(path) ?? resolution }
            return respond(to: head, in: bytes, for: client, with: resolution, of: content)
        }
        let options = draftOptions ?? site.options
        if options.hasListings, let path {
            let credentials = content.headers.credentials(for: path, path: nil)
            if let credentials, let rejection = accessDeniedResponse(credentials, head, in: bytes, for: client) {
                return rejection
            }
            if let listing = directoryListing(of: path, at: request.host, in: content) { return listing }
        }
        if let fallback = options.fallback, Self.isNavigation(head, in: bytes),
            let page = content.index.file(at: fallback)
        {
            let file = try content.prepare(page, at: path ?? "/", host: request.host)
            return respond(to: head, in: bytes, for: client, with: .file(file), of: content)
        }
        let resolution =
            if let redirect = caseRedirect.resolve(path) { redirect } else {
                try content.resolveNotFound(request.path, host: request.host)
            }
        return respond(to: head, in: bytes, for: client, with: resolution, of: content)
    }

    /// Builds the response for a resolved path, after checking passwords.
    private func respond(
        to head: RequestHead, in bytes: Span<UInt8>, for client: ClientInfo, with resolution: SiteContent.Resolution,
        of content: SiteContent
    ) -> Response {
        switch resolution {
        case .file(let file):
            if let credentials = file.credentials,
                let rejection = accessDeniedResponse(credentials, head, in: bytes, for: client)
            {
                return rejection
            }
            // Check the file's own path too, because a rewrite rule can serve it at another URL.
            return withAccessControl(file.identity.source.path, head, in: bytes, for: client) {
                privatePages.isClosed(file.identity.source.path, in: content.release)
                    ? unauthorizedResponse : serveFile(file, to: head, in: bytes, from: content)
            }
        case .redirect(let location, let status, let appendsQuery):
            return redirect(
                to: location + (appendsQuery ? bytes.percentEncodedText(head.query) : ""), status,
                content.cacheControl()
            ).withReleaseHeader(content)
        case .proxy(let origin, let target):
            return routeToExternalServer(target, from: origin, head, in: bytes, for: client, of: content)
        case .errorPage(let page?, let status):
            if let credentials = page.credentials,
                let rejection = accessDeniedResponse(credentials, head, in: bytes, for: client)
            {
                return rejection
            }
            let customPage = withAccessControl(page.identity.source.path, head, in: bytes, for: client) {
                if privatePages.isClosed(page.identity.source.path, in: content.release) { return unauthorizedResponse }
                let variant = page.variant(for: head.withoutRange, in: bytes)
                var response = serveBytes(
                    variant, variant.errorPageHead(status, page.headers), 0..<variant.size, from: content,
                    isHead: head.method == .head)
                response.bodyOwner = page
                return response
            }
            // If the site's error page is protected, send the built-in one instead of asking for a password.
            let isDenied = customPage.head.status == .unauthorized && customPage.pendingPasswordCheck == nil
            return isDenied
                ? self.builtInErrorPage(status, content.cacheControl()).withReleaseHeader(content) : customPage
        case .errorPage(nil, let status):
            return builtInErrorPage(status, content.cacheControl()).withReleaseHeader(content)
        case .noMatch: return builtInErrorPage(.notFound, content.cacheControl()).withReleaseHeader(content)
        }
    }

    /// The response that denies access under a `_headers` password rule; nil if the client is authorized.
    func accessDeniedResponse(
        _ credentials: Credentials, _ head: RequestHead, in bytes: Span<UInt8>, for client: ClientInfo
    ) -> Response? {
        guard let userAndPassword = BasicAuthentication.credentials(head, in: bytes) else {
            return unauthorizedResponse
        }
        let clientAddress = client.forwardedAddress ?? client.address
        if let clientAddress, let seconds = privatePages.verifier.siteRuleRetryAfter(for: clientAddress) {
            return rateLimitedResponse(retryAfter: seconds)
        }
        if credentials.accepts(userAndPassword) { return nil }
        if let clientAddress { privatePages.verifier.recordSiteRuleFailure(userAndPassword, from: clientAddress) }
        return unauthorizedResponse
    }

    /// Sends a file, after content negotiation, preconditions and `Range`.
    private func serveFile(
        _ file: PreparedFile, to head: RequestHead, in bytes: Span<UInt8>, from content: SiteContent
    ) -> Response {
        let isHead = head.method == .head
        let variant = compressor?.variant(of: file, for: head, in: bytes) ?? file.variant(for: head, in: bytes)
        switch ConditionalRequest(head, of: bytes, etag: variant.etag) {
        case .notModified: return Response(variant.notModifiedHead)
        case .preconditionFailed:
            return BuiltInPages.response(
                .preconditionFailed, "The file has changed: it isn't the version given in If-Match.", node: nodeName,
                addHeaders: content.addDraftHeaders)
        case .proceed: break
        }
        // RFC 9110 §14.2: ranges are for GET only.
        var response: Response
        guard let range = head.range, !isHead, ConditionalRequest.allowsRange(head, of: bytes, etag: variant.etag)
        else {
            response = serveBytes(variant, variant.head, 0..<variant.size, from: content, isHead: isHead)
            response.bodyOwner = file
            return response
        }
        switch ByteRange(range, of: bytes, size: variant.size) {
        case .whole: response = serveBytes(variant, variant.head, 0..<variant.size, from: content, isHead: isHead)
        case .part(let part):
            let fields = compressor?.headers(of: file) ?? file.headers
            response = serveBytes(variant, variant.partialHead(part, fields), part, from: content, isHead: isHead)
        case .unsatisfiable:
            return BuiltInPages.response(
                .rangeNotSatisfiable,
                "The file has only \(variant.size) bytes; the requested range is past its end.", node: nodeName
            ) { head in
                head.add("Content-Range", "bytes */\(variant.size)")
                content.addDraftHeaders(&head)
            }
        }
        response.bodyOwner = file
        return response
    }

    /// A response with `head` and the given byte range of a variant, from memory or from disk.
    private func serveBytes(
        _ variant: FileVariant, _ head: ResponseHead, _ part: Range<UInt64>, from content: SiteContent, isHead: Bool
    ) -> Response {
        if isHead || part.isEmpty { return Response(head) }
        if let memory = variant.source.content {
            guard let slice = memory.getSlice(at: memory.readerIndex + Int(part.lowerBound), length: part.count) else {
                return fileUnreadableResponse
            }
            return Response(head, .memory(slice))
        }
        let start = Int(variant.source.range.lowerBound)
        do throws(StoreError) {
            return Response(
                head,
                .file(try content.open(variant.source), start + Int(part.lowerBound)..<start + Int(part.upperBound)))
        } catch {
            return handleReadError(error)
        }
    }

    private func builtInErrorPage(_ status: ResponseStatus, _ cacheControl: String) -> Response {
        let text =
            switch status {
            case .gone: "This page has been removed."
            case .unavailableForLegalReasons: "This page isn't available for legal reasons."
            default: "There is nothing at this address."
            }
        return BuiltInPages.response(status, text, node: nodeName) { $0.add("Cache-Control", cacheControl) }
    }

    /// Builds a redirect. `location` must be percent-encoded.
    func redirect(to location: String, _ status: ResponseStatus, _ cacheControl: String) -> Response {
        var head = ResponseHead(status)
        head.add("Content-Length", "0")
        head.add("Location", location)
        head.add("Cache-Control", cacheControl)
        return Response(head)
    }

    /// Whether the request is for a page rather than a subresource. Without a hint from the client, a path with a file
    /// extension isn't a page.
    private static func isNavigation(_ head: RequestHead, in bytes: Span<UInt8>) -> Bool {
        switch RequestPurpose(head, in: bytes) {
        case .navigation: true
        case .resource: false
        case .unknown: bytes.text(head.path).utf8.last { "/.".utf8.contains($0) } != UInt8(ascii: ".")
        }
    }
}

extension RequestHead {
    /// A copy without `Range`, for error pages, which are always sent whole.
    fileprivate var withoutRange: RequestHead {
        var head = self
        head.range = nil
        return head
    }
}

extension RuleRequest {
    /// Extracts the parts of a request that site rules can match.
    init(_ head: RequestHead, in bytes: Span<UInt8>, isSecure: Bool) {
        let headers = HeaderLookup(head)
        let query = head.query.isEmpty ? nil : bytes.percentEncodedText(head.query.dropFirst())
        var path: [UInt8] = []
        for index in head.path { path.append(bytes[index]) }
        self.init(
            path: RulePath.canonical(path), query: query, host: head.host.map { RuleRequest.host(of: bytes.text($0)) },
            isSecure: isSecure, acceptLanguage: headers.value(of: "accept-language", in: bytes).map { bytes.text($0) })
    }
}

extension SiteContent {
    /// For a draft, adds the caching and release headers of its files to a 412 or 416 response.
    fileprivate func addDraftHeaders(_ head: inout ResponseHead) {
        guard isDraft else { return }
        head.add("Cache-Control", cacheControl())
        head.add(PreparedFile.releaseHeader, release.short)
    }
}

extension Response {
    /// A copy with the `X-Release` header of `content`.
    func withReleaseHeader(_ content: SiteContent) -> Response {
        var response = self
        response.head.add(PreparedFile.releaseHeader, content.release.short)
        return response
    }
}
