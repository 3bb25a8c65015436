internal import ControlAPI

/// A handler's response.
package struct Reply: Sendable {
    /// Sends a chunk. It suspends while the client is slow, and throws when the client has gone.
    package typealias Writer = ([UInt8]) async throws -> Void

    package enum Body: Sendable {
        case bytes([UInt8])
        case stream(@Sendable (Writer) async throws -> Void)
    }

    package var status = 200
    package var mediaType: String
    /// More headers, by name.
    package var headers: [String: String] = [:]
    package var body: Body
    /// Whether the request's body has been read. If not, the connection is closed.
    package var hasReadRequest = false

    /// Encodes a value as JSON.
    package static func json(_ value: some Encodable, status: Int = 200) throws -> Reply {
        Reply(status: status, mediaType: "application/json", body: .bytes(try JSONCoding.encode(value)))
    }

    /// Sends what `produce` writes, with backpressure. If it throws, the client sees an incomplete response.
    ///
    /// With a `fileName`, browsers save the response. Unusual characters in the name are replaced.
    package static func stream(
        _ mediaType: String, fileName: String? = nil, _ produce: @escaping @Sendable (Writer) async throws -> Void
    ) -> Reply {
        var reply = Reply(mediaType: mediaType, body: .stream(produce))
        if let fileName {
            let safe = fileName.map { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == ".") ? $0 : "-" }
            reply.headers["Content-Disposition"] = "attachment; filename=\"\(String(safe))\""
        }
        return reply
    }
}

extension Reply {
    /// Creates the JSON response for an error.
    package init(_ error: APIError) {
        let body = (try? JSONCoding.encode(ErrorBody(error))) ?? []
        self.init(status: error.status, mediaType: "application/json", body: .bytes(body))
        headers["Retry-After"] = error.retryAfter.map { String($0) }
        if error.status == 401 { headers["WWW-Authenticate"] = "Bearer" }
    }

    /// Creates a response with one line of text, for a person who has opened a page.
    package init(text: String, status: Int) {
        self.init(status: status, mediaType: "text/plain; charset=utf-8", body: .bytes(Array((text + "\n").utf8)))
    }

    /// The 405 response.
    package static func methodNotAllowed(_ allowed: [String]) -> Reply {
        let list = allowed.joined(separator: ", ")
        var reply = Reply(APIError(status: 405, code: "method_not_allowed", message: "This path takes only \(list)."))
        reply.headers["Allow"] = list
        return reply
    }
}
