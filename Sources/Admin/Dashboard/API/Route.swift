package import ControlAPI

/// One path of the API. The router and `/api/openapi.json` are both made from these declarations.
///
/// Most follow from an operation's `Endpoint`. The others stream bytes, take a body, or combine operations.
///
/// A path names its parameters in braces: `/api/nodes/{node}/drain`. Bodies are `Codable`, because their schemas are
/// derived by decoding. An enum with raw values in them should be `CaseIterable`, so that the schema lists its cases.
package struct Route: Sendable {
    /// The type of a request or response body.
    package enum Content: Sendable {
        case json(any (Codable & Sendable).Type)
        case bytes(mediaType: String)
    }

    /// The default limit of a JSON body, in bytes.
    package static let defaultMaxBodySize = 16 << 10

    package let method: APIMethod
    package let path: String
    package let scope: Scope
    package let summary: String
    package let query: [QueryParameter]
    package let request: Content?
    package let response: Content
    /// Runs after the guards and the scope have been checked.
    package let handler: @Sendable (Call) async throws -> Reply
}

extension Route {
    /// Declares a route without a request body that returns JSON.
    package init<Output: Codable & Sendable>(
        _ method: APIMethod, _ path: String, scope: Scope, summary: String, query: [QueryParameter] = [],
        returns: Output.Type, handler: @escaping @Sendable (Call) async throws -> Output
    ) {
        self.init(
            method: method, path: path, scope: scope, summary: summary, query: query, request: nil,
            response: .json(returns), handler: { try .json(await handler($0)) })
    }

    /// Declares a route that takes and returns JSON.
    package init<Input: Codable & Sendable, Output: Codable & Sendable>(
        _ method: APIMethod, _ path: String, scope: Scope, summary: String, query: [QueryParameter] = [],
        body: Input.Type, maxBodySize: Int = Route.defaultMaxBodySize, returns: Output.Type,
        handler: @escaping @Sendable (Call, Input) async throws -> Output
    ) {
        self.init(
            method: method, path: path, scope: scope, summary: summary, query: query, request: .json(body),
            response: .json(returns),
            handler: { call in try .json(await handler(call, call.decodeBody(Input.self, limit: maxBodySize))) })
    }

    /// Declares a route that takes bytes, which the handler reads with `Call.readBody`, and returns JSON.
    package static func upload<Output: Codable & Sendable>(
        _ method: APIMethod, _ path: String, scope: Scope, summary: String, query: [QueryParameter] = [],
        accepts mediaType: String = "application/octet-stream", returns: Output.Type,
        handler: @escaping @Sendable (Call) async throws -> Output
    ) -> Route {
        Route(
            method: method, path: path, scope: scope, summary: summary, query: query,
            request: .bytes(mediaType: mediaType), response: .json(returns),
            handler: { try .json(await handler($0)) })
    }

    /// Declares a `POST` route that takes bytes and returns bytes.
    package static func conversion(
        _ path: String, scope: Scope, summary: String, query: [QueryParameter],
        handler: @escaping @Sendable (Call) async throws -> Reply
    ) -> Route {
        let bytes = Content.bytes(mediaType: "application/octet-stream")
        return Route(
            method: .post, path: path, scope: scope, summary: summary, query: query, request: bytes, response: bytes,
            handler: handler)
    }

    /// Declares a `GET` route that returns bytes. The handler throws its errors before it returns `Reply.stream`.
    package static func download(
        _ path: String, scope: Scope, summary: String, query: [QueryParameter] = [], produces mediaType: String,
        handler: @escaping @Sendable (Call) async throws -> Reply
    ) -> Route {
        Route(
            method: .get, path: path, scope: scope, summary: summary, query: query, request: nil,
            response: .bytes(mediaType: mediaType), handler: handler)
    }
}

extension ControlOperation {
    /// The routes for the operation's endpoints.
    static var routes: [Route] {
        endpoints.map { endpoint in
            Route(
                method: endpoint.method, path: endpoint.path, scope: endpoint.scope, summary: endpoint.summary,
                query: endpoint.query, request: nil, response: .json(endpoint.responseType)
            ) { call in
                let output = try await call.send(try call.decodeParameters(Self.self, query: endpoint.query))
                guard let body = endpoint.response(output) else { throw APIError.notFound("There is no such thing.") }
                return try .json(body)
            }
        }
    }
}
