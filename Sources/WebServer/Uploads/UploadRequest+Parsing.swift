internal import NIOCore

extension UploadOffer {
    /// What a request offers; nil if it is for none of these places.
    init?(_ head: RequestHead, in bytes: Span<UInt8>, from visitor: Visitor) {
        guard head.form == .path, case .path(let path) = DecodedPath(head.path, of: bytes), Self.concerns(path) else {
            return nil
        }
        self.init(path: path, visitor: visitor)
        if path.hasPrefix(Self.hosts) {
            let rest = path.dropFirst(Self.hosts.count)
            site = String(rest.prefix { $0 != "/" })
            self.path = Self.beginning + rest.drop { $0 != "/" }
        }
        let fields = HeadFields(head)
        token = fields.value(of: "authorization", in: bytes).flatMap { Self.token($0, in: bytes) }
        wantsJSON = fields.value(of: "accept", in: bytes).map { Self.asksForJSON($0, in: bytes) } ?? false
        let parameters = bytes.text(head.query).dropFirst().split(separator: "&")
        isForced = parameters.contains { $0 == "force" || $0 == "force=1" }
        isForm =
            fields.value(of: "content-type", in: bytes).map {
                $0.count > 10 && bytes.matchesIgnoringCase($0.prefix(10), "multipart/")
            } ?? false
        switch head.body {
        case .none: length = 0
        case .length(let count): length = count
        case .chunked, .untilEnd: length = nil
        }
    }

    /// The credentials of the scheme Bearer (RFC 6750 §2.1).
    private static func token(_ value: Range<Int>, in bytes: Span<UInt8>) -> String? {
        guard let blank = bytes.firstIndex(of: UInt8(ascii: " "), in: value),
            bytes.matchesIgnoringCase(value.lowerBound..<blank, "bearer")
        else { return nil }
        return bytes.text(bytes.trimmed(blank..<value.upperBound))
    }

    private static func asksForJSON(_ value: Range<Int>, in bytes: Span<UInt8>) -> Bool {
        var list = ListElements(value)
        while let element = list.next(in: bytes) {
            let end = bytes.firstIndex(of: UInt8(ascii: ";"), in: element) ?? element.upperBound
            if bytes.matchesIgnoringCase(bytes.trimmed(element.lowerBound..<end), "application/json") { return true }
        }
        return false
    }
}

extension Visitor {
    /// Whether what the visitor sends came encrypted all the way: to this node, or to a proxy that it trusts and that says so. What any
    /// other proxy passes on may have come there in the clear.
    public var isConfidential: Bool { cameThroughProxy ? scheme == "https" : isSecure }
}

extension Response {
    /// What a client is told who wanted to send something.
    init(_ answer: UploadAnswer) {
        var head = ResponseHead(Status(rawValue: answer.outcome.rawValue) ?? .internalError)
        head.add("Content-Length", String(answer.content.count))
        head.add("Content-Type", answer.isJSON ? "application/json" : "text/plain; charset=utf-8")
        head.add("Cache-Control", "no-store")
        if answer.outcome == .unauthorized { head.add("WWW-Authenticate", "Bearer realm=\"bramble\"") }
        if let seconds = answer.retryAfter { head.add("Retry-After", String(seconds)) }
        self.init(head, .memory(ByteBuffer(bytes: answer.content)))
    }
}

extension Responder {
    /// The client wants to send more than the node takes.
    var tooLarge: Response {
        Response(
            UploadAnswer(
                .tooLarge,
                "This site is too large for the node: `max_upload` in its settings says how large one may be."))
    }

    /// The system has no descriptors left for what a client wants to send.
    var tooBusy: Response {
        Response(
            UploadAnswer(.unavailable, "This node has too much to do right now. Try again in a minute.", retryAfter: 60)
        )
    }
}
