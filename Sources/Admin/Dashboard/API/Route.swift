internal import ControlAPI

/// One operation of the API. The router and `/api/openapi.json` are both made from these declarations.
///
/// A path names its parameters in braces: `/api/nodes/{node}/drain`. Bodies are `Codable`, because their schemas are
/// derived by decoding. An enum with raw values in them should be `CaseIterable`, so that the schema lists its cases.
struct Route: Sendable {
    enum Method: String, Sendable {
        case get = "GET"
        case post = "POST"
        case put = "PUT"
        case patch = "PATCH"
        case delete = "DELETE"
    }

    /// A query parameter. Undeclared ones are ignored.
    struct Parameter: Sendable {
        enum Kind: String, Sendable { case string, integer, boolean }

        let name: String
        let kind: Kind
        let summary: String

        init(_ name: String, _ kind: Kind = .string, _ summary: String) {
            (self.name, self.kind, self.summary) = (name, kind, summary)
        }
    }

    /// The type of a request or response body.
    enum Content: Sendable {
        case json(any (Codable & Sendable).Type)
        case bytes(mediaType: String)
    }

    /// The default limit of a JSON body, in bytes.
    static let defaultMaxBodySize = 16 << 10

    let method: Method
    let path: String
    let scope: Scope
    let summary: String
    let query: [Parameter]
    let request: Content?
    let response: Content
    /// Runs after the guards and the scope have been checked.
    let handler: @Sendable (Call) async throws -> Reply
}

extension Route {
    /// Declares a route without a request body that returns JSON.
    init<Output: Codable & Sendable>(
        _ method: Method, _ path: String, scope: Scope, summary: String, query: [Parameter] = [],
        returns: Output.Type, handler: @escaping @Sendable (Call) async throws -> Output
    ) {
        self.init(
            method: method, path: path, scope: scope, summary: summary, query: query, request: nil,
            response: .json(returns), handler: { try .json(await handler($0)) })
    }

    /// Declares a route that takes and returns JSON.
    init<Input: Codable & Sendable, Output: Codable & Sendable>(
        _ method: Method, _ path: String, scope: Scope, summary: String, query: [Parameter] = [],
        body: Input.Type, maxBodySize: Int = Route.defaultMaxBodySize, returns: Output.Type,
        handler: @escaping @Sendable (Call, Input) async throws -> Output
    ) {
        self.init(
            method: method, path: path, scope: scope, summary: summary, query: query, request: .json(body),
            response: .json(returns),
            handler: { call in try .json(await handler(call, call.decodeBody(Input.self, limit: maxBodySize))) })
    }

    /// Declares a route that takes bytes, which the handler reads with `Call.readBody`, and returns JSON.
    static func upload<Output: Codable & Sendable>(
        _ method: Method, _ path: String, scope: Scope, summary: String, query: [Parameter] = [],
        accepts mediaType: String = "application/octet-stream", returns: Output.Type,
        handler: @escaping @Sendable (Call) async throws -> Output
    ) -> Route {
        Route(
            method: method, path: path, scope: scope, summary: summary, query: query,
            request: .bytes(mediaType: mediaType), response: .json(returns),
            handler: { try .json(await handler($0)) })
    }

    /// Declares a `GET` route that returns bytes. The handler throws its errors before it returns `Reply.stream`.
    static func download(
        _ path: String, scope: Scope, summary: String, query: [Parameter] = [], produces mediaType: String,
        handler: @escaping @Sendable (Call) async throws -> Reply
    ) -> Route {
        Route(
            method: .get, path: path, scope: scope, summary: summary, query: query, request: nil,
            response: .bytes(mediaType: mediaType), handler: handler)
    }
}

/// The response of an action that has no other result.
struct ActionResult: Codable, Hashable, Sendable {
    /// What was done.
    var message: String?
    /// What the user should know although it succeeded.
    var warning: String?
}

extension ActionResult {
    init(_ reply: ControlReply) { self.init(message: reply.message, warning: reply.warning) }
}
