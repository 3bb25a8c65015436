/// The right that a path of the dashboard's API or a stream topic needs.
public enum Scope: String, Hashable, Sendable, CaseIterable {
    /// No token. Only for signing in, the first password and the API's description.
    case `public`
    /// Statistics, without logs, settings or secrets.
    case read
    /// Publishing one site or app. The router takes the target from the path or query parameter `app` or `site`, so a
    /// handler must act on that, and never on a name in the body.
    case publish
    /// Everything.
    case admin
}

/// A method of the dashboard's API.
public enum APIMethod: String, Sendable {
    case get = "GET"
    case post = "POST"
    case put = "PUT"
    case patch = "PATCH"
    case delete = "DELETE"
}

/// A query parameter of the dashboard's API. Undeclared ones are ignored.
public struct QueryParameter: Sendable {
    /// The type of a parameter's value.
    public enum Kind: String, Sendable { case string, integer, boolean }

    /// The name in the URL.
    public let name: String
    /// The type of its value.
    public let kind: Kind
    /// What it means, for the API's description.
    public let summary: String

    /// Declares a parameter.
    public init(_ name: String, _ kind: Kind = .string, _ summary: String) {
        (self.name, self.kind, self.summary) = (name, kind, summary)
    }
}

/// An operation's path in the dashboard's API. The parameters of the path and the query are the input's fields.
public struct Endpoint<Output>: Sendable {
    /// The HTTP method.
    public let method: APIMethod
    /// The path, with its parameters in braces: `/api/nodes/{node}/drain`.
    public let path: String
    /// The right that a client needs. With it, the operation runs as it does for root.
    public let scope: Scope
    /// What it does, for the API's description and the manual.
    public let summary: String
    /// The query parameters.
    public let query: [QueryParameter]
    /// The type of the response's body.
    public let responseType: any (Codable & Sendable).Type
    /// Makes the response's body; nil if there is no such thing.
    public let response: @Sendable (Output) -> (any Codable & Sendable)?

    /// Declares an endpoint whose response is a part of the output.
    public init<Response: Codable & Sendable>(
        _ method: APIMethod, _ path: String, scope: Scope, summary: String, query: [QueryParameter] = [],
        response: @escaping @Sendable (Output) -> Response?
    ) {
        (self.method, self.path, self.scope, self.summary, self.query) = (method, path, scope, summary, query)
        (responseType, self.response) = (Response.self, { response($0) })
    }
}

extension Endpoint where Output: Codable & Sendable {
    /// Declares an endpoint whose response is the output.
    public init(_ method: APIMethod, _ path: String, scope: Scope, summary: String, query: [QueryParameter] = []) {
        self.init(method, path, scope: scope, summary: summary, query: query) { $0 }
    }
}

extension Endpoint<ControlReply> {
    /// Declares an administrator's action, whose response is an ``ActionResult``.
    public static func action(_ method: APIMethod, _ path: String, _ summary: String, query: [QueryParameter] = [])
        -> Self
    {
        Self(method, path, scope: .admin, summary: summary, query: query) { ActionResult($0) }
    }
}

/// The API's response to an action that has no other result.
public struct ActionResult: Codable, Hashable, Sendable {
    /// What was done.
    public var message: String?
    /// What the user should know although it succeeded.
    public var warning: String?

    /// Creates a result.
    public init(message: String? = nil, warning: String? = nil) { (self.message, self.warning) = (message, warning) }

    /// Takes the result from a reply.
    public init(_ reply: ControlReply) { self.init(message: reply.message, warning: reply.warning) }
}
