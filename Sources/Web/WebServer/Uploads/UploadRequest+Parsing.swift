public import HTTPCore
internal import NIOCore
internal import SiteRules

extension UploadRequest {
    /// Parses an upload's metadata from a request head; nil if the path isn't an upload endpoint.
    init?(_ head: RequestHead, in bytes: Span<UInt8>, from client: ClientInfo) {
        guard head.targetForm == .path, case .path(var path) = DecodedPath(head.path, of: bytes),
            Self.isUploadPath(path)
        else { return nil }
        let part = UploadPart(removingFrom: &path)
        guard Self.isUploadPath(path) else { return nil }
        self.init(path: path, client: client)
        self.part = part?.count == 1 ? nil : part
        if path.hasPrefix(Self.virtualHostPrefix) {
            let rest = path.dropFirst(Self.virtualHostPrefix.count)
            site = String(rest.prefix { $0 != "/" })
            self.path = Self.basePath + rest.drop { $0 != "/" }
        } else if path.hasPrefix(Self.appPrefix) {
            (app, self.path) = (String(path.dropFirst(Self.appPrefix.count)), Self.basePath)
        }
        let headers = HeaderLookup(head)
        token = headers.value(of: "authorization", in: bytes).flatMap { Self.bearerToken($0, in: bytes) }
        wantsJSON = headers.value(of: "accept", in: bytes).map { Self.acceptsJSON($0, in: bytes) } ?? false
        let parameters = bytes.text(head.query).dropFirst().split(separator: "&")
        isForced = parameters.contains { $0 == "force" || $0 == "force=1" }
        startPage = parameters.first { $0.hasPrefix("start_page=") }.map { parameter in
            let value = parameter.drop { $0 != "=" }.dropFirst().replacing("+", with: " ")
            let path = "/" + String(value).replacing("%2F", with: "/").replacing("%2f", with: "/")
            return RulePath.decoded(RulePath.canonical(path.utf8)) ?? path
        }
        isMultipart =
            headers.value(of: "content-type", in: bytes).map {
                $0.count > 10 && bytes.matchesIgnoringCase($0.prefix(10), "multipart/")
            } ?? false
        switch head.body {
        case .none: contentLength = 0
        case .length(let count): contentLength = count
        case .chunked, .untilEndOfStream: contentLength = nil
        }
    }

    /// Extracts the token of the Bearer scheme (RFC 6750 §2.1).
    private static func bearerToken(_ value: Range<Int>, in bytes: Span<UInt8>) -> String? {
        guard let space = bytes.firstIndex(of: UInt8(ascii: " "), in: value),
            bytes.matchesIgnoringCase(value.lowerBound..<space, "bearer")
        else { return nil }
        return bytes.text(bytes.trimmed(space..<value.upperBound))
    }

    private static func acceptsJSON(_ value: Range<Int>, in bytes: Span<UInt8>) -> Bool {
        var list = HeaderListIterator(value)
        while let element = list.next(in: bytes) {
            let end = bytes.firstIndex(of: UInt8(ascii: ";"), in: element) ?? element.upperBound
            if bytes.matchesIgnoringCase(bytes.trimmed(element.lowerBound..<end), "application/json") { return true }
        }
        return false
    }
}

extension ClientInfo {
    /// Whether the client used TLS, either directly or to a trusted proxy that reports `https`. A request from any
    /// other proxy may have traveled in plain text.
    public var isConfidential: Bool { cameThroughProxy ? forwardedScheme == "https" : isSecure }
}

extension Response {
    /// Converts an upload's response to an HTTP response.
    init(_ upload: UploadResponse) {
        var head = ResponseHead(ResponseStatus(rawValue: upload.outcome.rawValue) ?? .internalServerError)
        head.add("Content-Length", String(upload.body.count))
        head.add("Content-Type", upload.isJSON ? "application/json" : "text/plain; charset=utf-8")
        head.add("Cache-Control", "no-store")
        if upload.outcome == .unauthorized { head.add("WWW-Authenticate", "Bearer realm=\"bramble\"") }
        if let seconds = upload.retryAfter { head.add("Retry-After", String(seconds)) }
        self.init(head, .memory(ByteBuffer(bytes: upload.body)))
    }
}

extension Responder {
    /// The 413 response for an upload that exceeds the size limit.
    var uploadTooLargeResponse: Response {
        Response(
            UploadResponse(
                .tooLarge,
                "This site is too large for the node: `max_upload` in its settings says how large one may be."))
    }

    /// The 503 response for when file descriptors or the password queue are exhausted.
    var tooBusyResponse: Response {
        Response(
            UploadResponse(
                .unavailable, "This node has too much to do right now. Try again in a minute.", retryAfter: 60)
        )
    }
}
