/// Why a request is rejected. The connection closes after the response, because the next request's start is unknown.
enum RequestRejection: Error, Equatable {
    case badRequest(BadRequestReason)
    case requestLineTooLong
    case headTooLong
    case tooManyHeaders
    case versionNotSupported
    case unsupportedTransferCoding
    case timeout

    /// The reason for a 400 response. The raw value is shown to the client.
    enum BadRequestReason: String, Sendable {
        case requestLine = "The request line is malformed."
        case target = "The request target is malformed."
        case controlCharacter = "The request's headers contain a control character."
        case lineEnding = "A line doesn't end with CR LF."
        case headerName = "A header's name is malformed, or isn't directly followed by a colon."
        case foldedHeader = "A header continues on a second line."
        case host = "There must be exactly one Host header, with a valid value."
        case contentLength = "There can be only one Content-Length header, with one number."
        case transferEncoding = "Transfer-Encoding must end with chunked, only once, and isn't allowed in HTTP/1.0."
        case conflictingFraming = "Content-Length and Transfer-Encoding can't be used together."
        case body = "The request's body is malformed: its chunks aren't as they should be."
        case ambiguousPath =
            "The path has steps such as .., or isn't UTF-8, so it isn't clear where in the app it leads."
        case percentEncoding = "The path has a % without two hexadecimal digits after it, or a NUL."
    }

    var status: ResponseStatus {
        switch self {
        case .badRequest: .badRequest
        case .requestLineTooLong: .uriTooLong
        case .headTooLong, .tooManyHeaders: .requestHeaderFieldsTooLarge
        case .versionNotSupported: .versionNotSupported
        case .unsupportedTransferCoding: .notImplemented
        case .timeout: .requestTimeout
        }
    }

    /// The message for the error page.
    var explanation: String {
        switch self {
        case .badRequest(let reason): reason.rawValue
        case .requestLineTooLong: "The request line is too long."
        case .headTooLong: "The request's headers are too long."
        case .tooManyHeaders: "The request has too many headers."
        case .versionNotSupported: "This server supports HTTP/1.1 and HTTP/1.0."
        case .unsupportedTransferCoding: "The only transfer coding that this server supports is chunked."
        case .timeout: "The request didn't arrive in time."
        }
    }
}
