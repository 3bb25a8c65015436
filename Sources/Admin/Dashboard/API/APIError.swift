internal import ControlAPI

/// An error that is sent as `{"error": {"code": "…", "message": "…"}}`. Any other error of a handler is a 500.
public struct APIError: Error, Hashable, Sendable {
    /// The HTTP status code.
    public var status: Int
    /// A stable snake_case name for programs.
    public var code: String
    /// What happened, what still works and what to do. It never contains a secret.
    public var message: String
    /// The value of the `Retry-After` header, in seconds.
    public var retryAfter: Int?
    /// With `looks_partial`: the folder of the site that the upload most likely belongs in.
    public var folder: String?
    /// With `looks_partial` and `looks_incomplete`: likely values for the parameter `start_page`.
    public var startPages: [String]?
    /// The problems of single settings.
    var fields: [SettingsRejection.Problem]?

    /// Creates an error with a code of its own.
    public init(status: Int, code: String, message: String, retryAfter: Int? = nil) {
        (self.status, self.code, self.message, self.retryAfter) = (status, code, message, retryAfter)
    }

    /// 400: a parameter or the body is malformed.
    public static func invalid(_ message: String) -> APIError {
        APIError(status: 400, code: "invalid_request", message: message)
    }

    /// 401: the token is missing or no longer valid.
    public static func unauthorized(_ message: String = "Sign in first, or send a token.") -> APIError {
        APIError(status: 401, code: "unauthorized", message: message)
    }

    /// 401: the token is unknown, expired or revoked.
    static let signedOut = unauthorized("This session or token isn't valid any more. Sign in again.")

    /// 403: the principal or the client may not do this.
    public static func forbidden(_ message: String) -> APIError {
        APIError(status: 403, code: "forbidden", message: message)
    }

    /// 404: there is no such thing.
    public static func notFound(_ message: String) -> APIError {
        APIError(status: 404, code: "not_found", message: message)
    }

    /// 409: the request is valid, but the daemon can't do it in its present state.
    public static func refused(_ message: String) -> APIError {
        APIError(status: 409, code: "refused", message: message)
    }

    /// The error for a failure reply: 422 for invalid settings, and otherwise 409.
    static func failure(_ reply: ControlReply) -> APIError {
        var error = refused(reply.error ?? "The node has refused the request.")
        guard let rejection = reply.rejection else { return error }
        (error.status, error.code) = rejection.isConflict ? (409, "conflict") : (422, "invalid_settings")
        error.fields = rejection.problems.isEmpty ? nil : rejection.problems
        return error
    }

    /// 413: the body is longer than `limit` bytes.
    public static func tooLarge(limit: Int) -> APIError {
        APIError(status: 413, code: "too_large", message: "The request is longer than \(limit) bytes.")
    }

    /// 429: the client must wait for `retryAfter` seconds.
    public static func tooManyRequests(_ message: String, retryAfter: Int) -> APIError {
        APIError(status: 429, code: "too_many_requests", message: message, retryAfter: retryAfter)
    }

    /// 503: it may work later, or on another node.
    public static func unavailable(_ message: String) -> APIError {
        APIError(status: 503, code: "unavailable", message: message)
    }
}

/// The body of an error response.
struct ErrorBody: Codable, Hashable, Sendable {
    struct Detail: Codable, Hashable, Sendable {
        var code: String
        var message: String
        var fields: [SettingsRejection.Problem]?
        var folder: String?
        var startPages: [String]?

        enum CodingKeys: String, CodingKey {
            case code, message, fields, folder
            case startPages = "start_pages"
        }
    }

    var error: Detail

    init(_ error: APIError) {
        self.error = Detail(
            code: error.code, message: error.message, fields: error.fields, folder: error.folder,
            startPages: error.startPages)
    }
}
