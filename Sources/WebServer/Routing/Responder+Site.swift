internal import NIOCore
internal import Releases
internal import SiteRules

/// What visitors get of the site.
extension Responder {
    /// The answer of one release. `path` is nil where no file can have it.
    func answer(
        _ head: RequestHead, in bytes: Span<UInt8>, from content: SiteContent, at path: String?, for visitor: Visitor
    ) -> Response {
        do throws(StoreError) {
            var found = SiteContent.Answer.nothing
            if let path {
                found = try content.answer(to: path) { RuleRequest(head, in: bytes, isSecure: visitor.usesHTTPS) }
            }
            guard head.method == .get || head.method == .head else {
                if case .nothing = found {
                    let request = RuleRequest(head, in: bytes, isSecure: visitor.usesHTTPS)
                    found = try content.ruleAnswer(to: request) ?? .nothing
                }
                // Only another server can do something else than to show what there is.
                guard case .fetch = found else { return answerMethod(head) }
                return respond(to: head, in: bytes, for: visitor, with: found, of: content)
            }
            if case .nothing = found { return try answerMissing(head, in: bytes, from: content, at: path, visitor) }
            return respond(to: head, in: bytes, for: visitor, with: found, of: content)
        } catch {
            return unreadable(error)
        }
    }

    /// Where the release has no file: a page that was loaded a moment ago may want one of another release, then the site's rules count.
    private func answerMissing(
        _ head: RequestHead, in bytes: Span<UInt8>, from content: SiteContent, at path: String?, _ visitor: Visitor
    ) throws(StoreError) -> Response {
        let request = RuleRequest(head, in: bytes, isSecure: visitor.usesHTTPS)
        if let path, !content.isDraft, let other = try site.neighbouringFile(at: path) {
            // This release may ask for a password where the other one did not.
            let credentials = content.headers.credentials(for: path, path: nil)
            return credentials.flatMap { refusal($0, head, in: bytes, for: visitor) }
                ?? respond(to: head, in: bytes, for: visitor, with: .file(other.file), of: other.content)
        }
        if let answer = try content.ruleAnswer(to: request) {
            return respond(to: head, in: bytes, for: visitor, with: answer, of: content)
        }
        let options = draftOptions ?? site.options
        if options.hasListings, let path {
            let credentials = content.headers.credentials(for: path, path: nil)
            if let credentials, let refusal = refusal(credentials, head, in: bytes, for: visitor) { return refusal }
            if let answer = listing(of: path, at: request.host, in: content) { return answer }
        }
        if let fallback = options.fallback, Self.isNavigation(head, in: bytes),
            let page = content.index.file(at: fallback)
        {
            let file = try content.prepare(page, at: path ?? "/", host: request.host)
            return respond(to: head, in: bytes, for: visitor, with: .file(file), of: content)
        }
        return respond(
            to: head, in: bytes, for: visitor, with: try content.notFound(request.path, host: request.host), of: content
        )
    }

    private func respond(
        to head: RequestHead, in bytes: Span<UInt8>, for visitor: Visitor, with answer: SiteContent.Answer,
        of content: SiteContent
    ) -> Response {
        switch answer {
        case .file(let file):
            if let credentials = file.credentials, let refusal = refusal(credentials, head, in: bytes, for: visitor) {
                return refusal
            }
            // Rules may show it elsewhere.
            return guarding(file.own.source.path, head, in: bytes, for: visitor) {
                send(file, to: head, in: bytes, from: content)
            }
        case .redirect(let location, let status, let addsQuery):
            return redirect(
                to: location + (addsQuery ? bytes.visibleText(head.query) : ""), status, content.cacheControl()
            ).from(content)
        case .fetch(let origin, let target):
            return fetch(target, from: origin, head, in: bytes, for: visitor, of: content)
        case .page(let page?, let status):
            if let credentials = page.credentials, let refusal = refusal(credentials, head, in: bytes, for: visitor) {
                return refusal
            }
            let own = guarding(page.own.source.path, head, in: bytes, for: visitor) {
                let version = page.version(for: head.withoutRange, in: bytes)
                var response = send(
                    version, version.pageHead(status, page.fields), 0..<version.size, from: content,
                    isHead: head.method == .head)
                response.owner = page
                return response
            }
            // Who may not see the site's own page for this needs no password to hear that there is nothing.
            let isRefused = own.head.status == .unauthorized && own.question == nil
            return isRefused ? self.page(status, content.cacheControl()).from(content) : own
        case .page(nil, let status): return page(status, content.cacheControl()).from(content)
        case .nothing: return page(.notFound, content.cacheControl()).from(content)
        }
    }

    func refusal(
        _ credentials: Credentials, _ head: RequestHead, in bytes: Span<UInt8>, for visitor: Visitor
    ) -> Response? {
        guard let pair = BasicAuthentication.pair(head, in: bytes) else { return unauthorized }
        let asker = visitor.origin ?? visitor.address
        if let asker, let seconds = privatePages.passwords.pause(of: asker) { return tooOften(seconds) }
        if credentials.accept(pair) { return nil }
        if let asker { privatePages.passwords.noteWrong(pair, from: asker) }
        return unauthorized
    }

    private func send(
        _ file: PreparedFile, to head: RequestHead, in bytes: Span<UInt8>, from content: SiteContent
    ) -> Response {
        let isHead = head.method == .head
        let version = live?.version(of: file, for: head, in: bytes) ?? file.version(for: head, in: bytes)
        switch Conditional(head, of: bytes, etag: version.etag) {
        case .notModified: return Response(version.notModified)
        case .failed:
            return BuiltInPages.response(
                .preconditionFailed, "The file has changed: it isn't the version given in If-Match.", node: node,
                fields: content.describe)
        case .proceed: break
        }
        // RFC 9110 §14.2: ranges are for GET only.
        var response: Response
        guard let range = head.range, !isHead, Conditional.allowsRange(head, of: bytes, etag: version.etag) else {
            response = send(version, version.head, 0..<version.size, from: content, isHead: isHead)
            response.owner = file
            return response
        }
        switch ByteRange(range, of: bytes, size: version.size) {
        case .whole: response = send(version, version.head, 0..<version.size, from: content, isHead: isHead)
        case .part(let part):
            let fields = live?.fields(of: file) ?? file.fields
            response = send(version, version.partialHead(part, fields), part, from: content, isHead: isHead)
        case .unsatisfiable:
            return BuiltInPages.response(
                .rangeNotSatisfiable,
                "The file has only \(version.size) bytes; the requested range is past its end.", node: node
            ) { head in
                head.add("Content-Range", "bytes */\(version.size)")
                content.describe(&head)
            }
        }
        response.owner = file
        return response
    }

    /// A part of a file under this head, from memory or from the disk.
    private func send(
        _ version: FileVersion, _ head: ResponseHead, _ part: Range<UInt64>, from content: SiteContent, isHead: Bool
    ) -> Response {
        if isHead || part.isEmpty { return Response(head) }
        if let memory = version.source.content {
            guard let slice = memory.getSlice(at: memory.readerIndex + Int(part.lowerBound), length: part.count) else {
                return damaged
            }
            return Response(head, .memory(slice))
        }
        let start = Int(version.source.part.lowerBound)
        do throws(StoreError) {
            return Response(
                head,
                .file(try content.open(version.source), start + Int(part.lowerBound)..<start + Int(part.upperBound)))
        } catch {
            return unreadable(error)
        }
    }

    private func page(_ status: Status, _ cacheControl: String) -> Response {
        let text =
            switch status {
            case .gone: "This page has been removed."
            case .unavailableForLegalReasons: "This page isn't available for legal reasons."
            default: "There is nothing at this address."
            }
        return BuiltInPages.response(status, text, node: node) { $0.add("Cache-Control", cacheControl) }
    }

    /// `location` is percent-encoded.
    func redirect(to location: String, _ status: Status, _ cacheControl: String) -> Response {
        var head = ResponseHead(status)
        head.add("Content-Length", "0")
        head.add("Location", location)
        head.add("Cache-Control", cacheControl)
        return Response(head)
    }

    /// Whether somebody wants a page to show, and not a part of one. If the client doesn't say, an address that ends like a file's
    /// is no page.
    private static func isNavigation(_ head: RequestHead, in bytes: Span<UInt8>) -> Bool {
        switch RequestPurpose(head, in: bytes) {
        case .page: true
        case .resource: false
        case .unknown: bytes.text(head.path).utf8.last { "/.".utf8.contains($0) } != UInt8(ascii: ".")
        }
    }
}

extension RequestHead {
    /// The same for a page that has no parts.
    fileprivate var withoutRange: RequestHead {
        var head = self
        head.range = nil
        return head
    }
}

extension RuleRequest {
    /// What rules may ask about a request.
    init(_ head: RequestHead, in bytes: Span<UInt8>, isSecure: Bool) {
        let fields = HeadFields(head)
        let query = head.query.isEmpty ? nil : bytes.visibleText(head.query.dropFirst())
        var path: [UInt8] = []
        for index in head.path { path.append(bytes[index]) }
        self.init(
            path: RulePath.canonical(path), query: query, host: head.host.map { RuleRequest.host(of: bytes.text($0)) },
            isSecure: isSecure, languages: fields.value(of: "accept-language", in: bytes).map { bytes.text($0) })
    }
}

extension SiteContent {
    /// Says of a page about a file what the file would say of itself, if it is of a draft.
    fileprivate func describe(_ head: inout ResponseHead) {
        guard isDraft else { return }
        head.add("Cache-Control", cacheControl())
        head.add(PreparedFile.releaseField, release.short)
    }
}

extension Response {
    /// With the release that it follows from.
    func from(_ content: SiteContent) -> Response {
        var response = self
        response.head.add(PreparedFile.releaseField, content.release.short)
        return response
    }
}
