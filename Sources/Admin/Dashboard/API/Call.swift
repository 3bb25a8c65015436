package import ControlAPI
internal import HTTPTypes
internal import HummingbirdCore
internal import NIOCore
package import Wire

/// A request that has passed the guards and the check of its scope, as a handler sees it.
package struct Call: Sendable {
    package let backend: Backend
    /// The client's address; never that of a proxy.
    package let clientAddress: IPAddress
    /// Whether the connection uses TLS.
    package let isSecure: Bool
    /// The owner of the bearer token; nil on a `public` route.
    package let principal: Principal?
    /// The decoded path parameters and declared query parameters.
    package let parameters: [String: String]
    let request: Request
    let router: Router
    /// Whether a stream must end, because the connection is to be closed or its client is no longer trusted.
    package let isClosing: @Sendable () -> Bool

    /// How long a client may take to send a JSON body.
    private static let bodyTimeout = Duration.seconds(30)
    private static let noAnswer = APIError.unavailable("The node has no answer yet. Try again in a moment.")

    /// The site or app for which the scope `publish` was checked.
    package var publishTarget: PublishTarget {
        get throws(APIError) {
            switch (parameters["app"], parameters["site"]) {
            case (nil, nil): return .site(nil)
            case (let app?, nil): return .app(app)
            case (nil, let site?):
                guard let host = HostName(site) else {
                    throw .invalid("\"site\" must be the name of a host, such as blog.example.org.")
                }
                return .site(host)
            case (_?, _?): throw .invalid("Give either \"site\" or \"app\".")
            }
        }
    }

    /// Whether the principal has a scope; for `publish`, on the `publishTarget`.
    package func isAllowed(_ scope: Scope) throws(APIError) -> Bool {
        switch scope {
        case .public: return true
        case .read: return principal?.mayRead == true
        case .admin: return principal?.isAdmin == true
        case .publish:
            switch try publishTarget {
            case .site(let host): return principal?.mayPublish(site: host) == true
            case .app(let name): return principal?.mayPublish(app: name) == true
            }
        }
    }

    /// Returns a path parameter, or a query parameter that must be there.
    package func required(_ name: String) throws(APIError) -> String {
        guard let value = parameters[name] else { throw .invalid("The parameter \"\(name)\" is missing.") }
        return value
    }

    /// Returns a query parameter.
    package func string(_ name: String) -> String? { parameters[name] }

    /// Returns a parameter that must be a whole number in `range`, if it is there.
    package func integer(_ name: String, in range: ClosedRange<Int> = 0...Int.max) throws(APIError) -> Int? {
        guard let text = parameters[name] else { return nil }
        guard let value = Int(text), range.contains(value) else {
            throw .invalid("\"\(name)\" must be a whole number from \(range.lowerBound) to \(range.upperBound).")
        }
        return value
    }

    /// Returns whether a boolean query parameter is `true`.
    package func flag(_ name: String) -> Bool { parameters[name] == "true" }

    /// Returns the first header with this name.
    package func header(_ name: String) -> String? { request.head.header(name) }

    /// Validates a request as the control socket does (400), executes it, and throws if the daemon refuses it (409).
    @discardableResult
    package func send<Request: ControlOperation>(_ request: Request) async throws(APIError) -> Request.Output {
        let validated: Request
        do { validated = try request.validated() } catch { throw .invalid(error.description) }
        let reply = await backend.control(validated)
        guard reply.ok else { throw .failure(reply) }
        guard let output = Request.output(of: reply) else { throw Self.noAnswer }
        return output
    }

    /// Sends a request, and returns one part of its output.
    package func send<Request: ControlOperation, Part>(_ request: Request, for part: KeyPath<Request.Output, Part?>)
        async throws(APIError) -> Part
    {
        guard let value = try await send(request)[keyPath: part] else { throw Self.noAnswer }
        return value
    }

    /// Makes a value whose fields are the parameters. The router has checked their types.
    package func decodeParameters<Value: Decodable>(_ type: Value.Type, query: [QueryParameter]) throws(APIError)
        -> Value
    {
        var fields = parameters.mapValues(JSONValue.string)
        for parameter in query {
            switch parameter.kind {
            case .string: break
            case .integer: fields[parameter.name] = string(parameter.name).flatMap { Int64($0) }.map(JSONValue.integer)
            case .boolean: fields[parameter.name] = string(parameter.name).flatMap { Bool($0) }.map(JSONValue.bool)
            }
        }
        do { return try JSONCoding.decode(type, from: JSONCoding.encode(fields)) } catch {
            throw .invalid((error as? Refusal)?.description ?? "A parameter isn't valid. See /api/openapi.json.")
        }
    }

    /// Passes the body to `consume` chunk by chunk. Nothing more is read while `consume` is suspended.
    package func readBody(limit: Int, _ consume: ([UInt8]) async throws -> Void) async throws {
        if let length = request.headers[.contentLength].flatMap({ Int($0) }), length > limit {
            throw APIError.tooLarge(limit: limit)
        }
        var count = 0
        for try await buffer in request.body {
            count += buffer.readableBytes
            guard count <= limit else { throw APIError.tooLarge(limit: limit) }
            try await consume(Array(buffer.readableBytesView))
        }
    }

    /// Decodes a JSON body. An error names the field, but never repeats its value.
    package func decodeBody<Value: Codable>(_ type: Value.Type, limit: Int) async throws -> Value {
        // Without a preflight, which always fails here, a browser doesn't send this type to another origin.
        guard header("Content-Type")?.prefix(while: { $0 != ";" }).lowercased() == "application/json" else {
            throw APIError(
                status: 415, code: "unsupported_media_type", message: "The body must be sent as application/json.")
        }
        let bytes = try await collectBody(limit: limit)
        do {
            return try TypedInput.decode(type, from: bytes)
        } catch DecodingError.keyNotFound(let key, _) {
            throw APIError.invalid("The field \"\(key.stringValue)\" is missing.")
        } catch DecodingError.typeMismatch(_, let context), DecodingError.valueNotFound(_, let context) {
            let field = context.codingPath.last.map { "The field \"\($0.stringValue.prefix(64))\"" } ?? "The body"
            throw APIError.invalid("\(field) has the wrong type.")
        } catch {
            throw APIError.invalid("The body isn't the JSON that this route takes. See /api/openapi.json.")
        }
    }

    private func collectBody(limit: Int) async throws -> [UInt8] {
        try await withThrowingTaskGroup(of: [UInt8].self) { group in
            group.addTask {
                var bytes: [UInt8] = []
                try await readBody(limit: limit) { bytes += $0 }
                return bytes
            }
            group.addTask {
                try await Task.sleep(for: Self.bodyTimeout)
                throw APIError(status: 408, code: "timeout", message: "The request's body has taken too long.")
            }
            defer { group.cancelAll() }
            return try await group.next() ?? []
        }
    }
}
