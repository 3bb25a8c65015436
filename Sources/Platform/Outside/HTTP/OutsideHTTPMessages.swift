internal import FoundationEssentials

/// An HTTP request to a server outside the cluster.
public struct OutsideHTTPRequest: Sendable {
    /// Such as `GET`.
    public var method: String
    /// The `http` or `https` URL. It may hold a token, so it never appears in an error.
    public var url: String
    /// The header fields.
    public var headers: [String: String]
    /// The body, if any.
    public var body: [UInt8]?
    /// The time limit for the whole exchange.
    public var timeout: Duration
    /// The max size of the response body, in bytes.
    public var maxResponseSize: Int

    /// Creates a request.
    public init(
        method: String = "GET", url: String, headers: [String: String] = [:], body: [UInt8]? = nil,
        timeout: Duration = .seconds(10), maxResponseSize: Int = 1 << 20
    ) {
        self.method = method
        self.url = url
        self.headers = headers
        self.body = body
        self.timeout = timeout
        self.maxResponseSize = maxResponseSize
    }
}

/// A complete HTTP response.
public struct OutsideHTTPResponse: Sendable {
    /// The status code.
    public var status: Int
    /// The first value of each header field, by its name in lower case.
    public var headers: [String: String]
    /// The body.
    public var body: [UInt8]

    /// Creates a response.
    public init(status: Int, headers: [String: String] = [:], body: [UInt8] = []) {
        self.status = status
        self.headers = headers
        self.body = body
    }

    /// The body as text, with invalid UTF-8 replaced.
    public var text: String { String(decoding: body, as: UTF8.self) }

    /// The delay that `Retry-After` asks for, from a second to an hour; nil unless it is a number of seconds.
    public var retryAfter: Duration? {
        headers["retry-after"].flatMap { Int($0) }.map { .seconds(min(max($0, 1), 3600)) }
    }

    /// The server's time, from a `Date` such as `Sun, 06 Nov 1994 08:49:37 GMT`.
    var date: Date? {
        let months = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(separator: " ")
        guard let text = headers["date"], text.utf8.count == 29 else { return nil }
        let words = text.split(separator: " ")
        guard words.count == 6, let month = months.firstIndex(of: words[2]) else { return nil }
        return try? Date.ISO8601FormatStyle().parse("\(words[3])-\("0\(month + 1)".suffix(2))-\(words[1])T\(words[4])Z")
    }
}

/// Why there is no response.
public struct OutsideHTTPError: Error, Hashable, Sendable, CustomStringConvertible {
    /// A clause such as "Connection refused". It contains nothing from the request.
    public let description: String

    /// Creates an error.
    public init(_ description: String) { self.description = description }
}

/// Sends HTTP requests: `OutsideHTTPClient`, or a fake in tests.
public protocol OutsideHTTPTransport: Sendable {
    /// Sends `request`, and returns the response whatever its status.
    func send(_ request: OutsideHTTPRequest) async throws(OutsideHTTPError) -> OutsideHTTPResponse
}
