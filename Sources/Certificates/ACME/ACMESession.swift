internal import FoundationEssentials
internal import Publishing

/// A request to an issuer.
public struct ACMERequest: Hashable, Sendable {
    /// Where it goes.
    public var url: String
    /// What is sent there; nil to read only.
    public var body: [UInt8]?
}

/// An issuer's answer.
public struct ACMEResponse: Hashable, Sendable {
    /// The HTTP status.
    public var status: Int
    /// What the next request has to repeat.
    public var nonce: String?
    /// Where that is which was made.
    public var location: String?
    /// For how many seconds the issuer wants to be left alone, if it says so.
    public var retryAfter: Int64?
    /// Its content.
    public var body: [UInt8]

    /// An answer.
    public init(
        status: Int, nonce: String? = nil, location: String? = nil, retryAfter: Int64? = nil, body: [UInt8] = []
    ) {
        (self.status, self.nonce, self.location) = (status, nonce, location)
        (self.retryAfter, self.body) = (retryAfter, body)
    }
}

/// Carries a request to an issuer, and its answer back.
public typealias ACMETransport = @Sendable (ACMERequest) async throws(ACMEError) -> ACMEResponse

/// Signed requests to one issuer, each with the nonce that it wants.
struct ACMESession: Sendable {
    let key: ACMEAccountKey
    private let send: ACMETransport
    private let sleep: ACMEClient.SleepFunction
    private var nonce: String?
    private(set) var directory: ACMEMessage.Directory

    /// An issuer may refuse any nonce (RFC 8555 §6.5), and always gives a new one with that.
    private static let maxNonceAttempts = 10
    private static let maxURLLength = 1000

    /// Let's Encrypt sheds load with 503, and says when to come back. Longer waits are left to the next attempt.
    private static let overloadPolicy = (maxRetries: 3, maxWait: Int64(60), usualWait: Int64(5))

    init(
        _ directory: String, _ key: ACMEAccountKey, _ send: @escaping ACMETransport,
        _ sleep: @escaping ACMEClient.SleepFunction
    ) async throws(ACMEError) {
        (self.key, self.send, self.sleep) = (key, send, sleep)
        self.directory = try await Self.fetchDirectory(at: directory, send)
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

    /// Whatever it is that an issuer names, nodes only go where nobody can read along.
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
            throw ACMEError(.other, "what it answers isn't ACME")
        }
    }

    /// Reads what is at an address.
    mutating func postAsGet<Value: Decodable>(
        _ type: Value.Type, at url: String, as account: String
    ) async throws(ACMEError) -> (value: Value, pause: Int64?) {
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
            let wait = response.retryAfter ?? Self.overloadPolicy.usualWait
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

    private mutating func takeNonce() async throws(ACMEError) -> String {
        defer { nonce = nil }
        if let nonce { return nonce }
        let response = try await send(ACMERequest(url: directory.newNonce))
        guard response.status < 400 else { throw ACMEError(response) }
        guard let new = response.nonce, Base64URL.isValid(new) else {
            throw ACMEError(.other, "the issuer gives no nonce")
        }
        return new
    }
}
