internal import ClusterState
internal import FoundationEssentials

/// An HTTP request to an ACME server.
struct ACMERequest: Hashable, Sendable {
    /// The request URL.
    var url: String
    /// The JWS to POST; nil for a GET request.
    var body: [UInt8]?
}

/// An HTTP response from an ACME server.
struct ACMEResponse: Hashable, Sendable {
    /// The HTTP status code.
    var status: Int
    /// The `Replay-Nonce` header, for use in the next request.
    var nonce: String?
    /// The `Location` header: the URL of the created resource.
    var location: String?
    /// The `Retry-After` header, in seconds.
    var retryAfter: Int64?
    /// The response body.
    var body: [UInt8]

    /// Creates a response.
    init(
        status: Int, nonce: String? = nil, location: String? = nil, retryAfter: Int64? = nil, body: [UInt8] = []
    ) {
        (self.status, self.nonce, self.location) = (status, nonce, location)
        (self.retryAfter, self.body) = (retryAfter, body)
    }

    /// Creates a response from header fields with lower-case names. `now` is the Unix time.
    init(status: Int, headers: [String: String], body: [UInt8], now: Int64) {
        self.init(
            status: status, nonce: headers["replay-nonce"], location: headers["location"],
            retryAfter: headers["retry-after"].flatMap { RetryAfter.seconds($0, now: now) }, body: body)
    }
}

/// Sends a request to an ACME server and returns the response.
typealias ACMETransport = @Sendable (ACMERequest) async throws(ACMEError) -> ACMEResponse

/// Sends signed requests to one ACME server, and manages the nonces and retries.
struct ACMESession: Sendable {
    let key: ACMEAccountKey
    private let send: ACMETransport
    private let sleep: ACMEClient.SleepFunction
    private var nonce: String?
    private(set) var directory: ACMEMessage.Directory

    /// A server may reject any nonce (RFC 8555 §6.5), and always sends a new one with the error.
    private static let maxNonceAttempts = 10
    private static let maxURLLength = 1000

    /// Let's Encrypt sheds load with 503 and `Retry-After`. Waits are in seconds; longer ones are left to the next
    /// attempt.
    private static let overloadPolicy = (maxRetries: 3, maxWait: Int64(60), defaultWait: Int64(5))

    init(
        _ directoryURL: String, _ key: ACMEAccountKey, _ send: @escaping ACMETransport,
        _ sleep: @escaping ACMEClient.SleepFunction
    ) async throws(ACMEError) {
        (self.key, self.send, self.sleep) = (key, send, sleep)
        self.directory = try await Self.fetchDirectory(at: directoryURL, send)
    }

    static func fetchDirectory(at url: String, _ send: ACMETransport) async throws(ACMEError)
        -> ACMEMessage.Directory
    {
        let response = try await send(ACMERequest(url: url))
        guard response.status == 200 else { throw ACMEError(response) }
        let directory = try decode(ACMEMessage.Directory.self, response)
        for url in [directory.newNonce, directory.newAccount, directory.newOrder] { try validateURL(url) }
        return directory
    }

    /// Checks a URL from the server: it must use HTTPS, and be printable ASCII of limited length.
    static func validateURL(_ url: String) throws(ACMEError) {
        guard url.hasPrefix("https://"), url.utf8.count <= maxURLLength,
            url.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
        else {
            throw ACMEError(
                .other, "the issuer sends this cluster to an address that isn't valid", invalidatesOrder: true)
        }
    }

    static func decode<Value: Decodable>(_: Value.Type, _ response: ACMEResponse) throws(ACMEError) -> Value {
        do {
            return try JSONDecoder().decode(Value.self, from: Data(response.body))
        } catch {
            throw ACMEError(.other, "its answer isn't valid ACME")
        }
    }

    /// Fetches a resource with POST-as-GET (RFC 8555 §6.3). `retryAfter` is the `Retry-After` value, in seconds.
    mutating func postAsGet<Value: Decodable>(
        _ type: Value.Type, at url: String, as account: String
    ) async throws(ACMEError) -> (value: Value, retryAfter: Int64?) {
        let response = try await post([], to: url, as: .account(account))
        return (try Self.decode(type, response), response.retryAfter)
    }

    mutating func post(
        _ message: some Encodable, to url: String, as signer: ACMEAccountKey.Signer
    ) async throws(ACMEError) -> ACMEResponse {
        let payload: [UInt8]
        do { payload = try ACMEAccountKey.canonicalJSON(message) } catch { throw ACMEError(.other, "\(error)") }
        return try await post(payload, to: url, as: signer)
    }

    /// Signs and posts a payload, retrying after `badNonce` and overload. Throws for any other unsuccessful response.
    mutating func post(
        _ payload: [UInt8], to url: String, as signer: ACMEAccountKey.Signer
    ) async throws(ACMEError) -> ACMEResponse {
        try Self.validateURL(url)
        var (nonceAttemptsLeft, retries) = (Self.maxNonceAttempts, 0)
        while true {
            let nonce = try await takeNonce()
            let body: [UInt8]
            do {
                body = try key.sign(payload, for: url, nonce: nonce, as: signer)
            } catch {
                throw ACMEError(.other, "\(error)")
            }
            let response = try await send(ACMERequest(url: url, body: body))
            self.nonce = response.nonce
            guard response.status >= 300 else { return response }
            let wait = response.retryAfter ?? Self.overloadPolicy.defaultWait
            if response.status == 503, retries < Self.overloadPolicy.maxRetries, wait <= Self.overloadPolicy.maxWait {
                retries += 1
                await sleep(.seconds(wait))
                continue
            }
            let failure = ACMEError(response)
            nonceAttemptsLeft -= 1
            guard failure.problemType == "badNonce", nonceAttemptsLeft > 0 else { throw failure }
        }
    }

    /// Consumes the nonce from the last response, or fetches a new one.
    private mutating func takeNonce() async throws(ACMEError) -> String {
        defer { nonce = nil }
        if let nonce { return nonce }
        let response = try await send(ACMERequest(url: directory.newNonce))
        guard response.status < 400 else { throw ACMEError(response) }
        guard let newNonce = response.nonce, Base64URL.isValid(newNonce) else {
            throw ACMEError(.other, "the issuer gives no nonce")
        }
        return newNonce
    }
}
