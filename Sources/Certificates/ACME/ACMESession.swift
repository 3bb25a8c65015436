internal import FoundationEssentials
internal import Publishing

/// A request to an issuer.
public struct IssuerRequest: Hashable, Sendable {
    /// Where it goes.
    public var url: String
    /// What is sent there; nil to read only.
    public var body: [UInt8]?
}

/// An issuer's answer.
public struct IssuerResponse: Hashable, Sendable {
    /// The HTTP status.
    public var status: Int
    /// What the next request has to repeat.
    public var nonce: String?
    /// Where that is which was made.
    public var location: String?
    /// For how many seconds the issuer wants to be left alone, if it says so.
    public var pause: Int64?
    /// Its content.
    public var body: [UInt8]

    /// An answer.
    public init(
        status: Int, nonce: String? = nil, location: String? = nil, pause: Int64? = nil, body: [UInt8] = []
    ) {
        (self.status, self.nonce, self.location) = (status, nonce, location)
        (self.pause, self.body) = (pause, body)
    }
}

/// Carries a request to an issuer, and its answer back.
public typealias IssuerTransport = @Sendable (IssuerRequest) async throws(IssuerFailure) -> IssuerResponse

/// Signed requests to one issuer, each with the nonce that it wants.
struct IssuerExchange: Sendable {
    let key: AccountKey
    private let send: IssuerTransport
    private let rest: IssuerVisit.Rest
    private var nonce: String?
    private(set) var directory: IssuerMessage.Directory

    /// An issuer may refuse any nonce (RFC 8555 §6.5), and always gives a new one with that.
    private static let mostNonces = 10
    private static let longestURL = 1000

    /// Let's Encrypt sheds load with 503, and says when to come back. Longer waits are left to the next attempt.
    private static let overload = (maxRetries: 3, maxWait: Int64(60), usualWait: Int64(5))

    init(
        _ directory: String, _ key: AccountKey, _ send: @escaping IssuerTransport, _ rest: @escaping IssuerVisit.Rest
    ) async throws(IssuerFailure) {
        (self.key, self.send, self.rest) = (key, send, rest)
        self.directory = try await Self.directory(at: directory, send)
    }

    static func directory(at url: String, _ send: IssuerTransport) async throws(IssuerFailure)
        -> IssuerMessage.Directory
    {
        let response = try await send(IssuerRequest(url: url))
        guard response.status == 200 else { throw IssuerFailure(response) }
        let directory = try read(IssuerMessage.Directory.self, response)
        for url in [directory.newNonce, directory.newAccount, directory.newOrder] { try check(url) }
        return directory
    }

    /// Whatever it is that an issuer names, nodes only go where nobody can read along.
    static func check(_ url: String) throws(IssuerFailure) {
        guard url.hasPrefix("https://"), url.utf8.count <= longestURL,
            url.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
        else {
            throw IssuerFailure(.other, "the issuer sends this cluster to an address that isn't valid", endsOrder: true)
        }
    }

    static func read<Value: Decodable>(_: Value.Type, _ response: IssuerResponse) throws(IssuerFailure) -> Value {
        do {
            return try JSONDecoder().decode(Value.self, from: Data(response.body))
        } catch {
            throw IssuerFailure(.other, "what it answers isn't ACME")
        }
    }

    /// Reads what is at an address.
    mutating func read<Value: Decodable>(
        _ type: Value.Type, at url: String, as account: String
    ) async throws(IssuerFailure) -> (value: Value, pause: Int64?) {
        let response = try await post([], to: url, as: .account(account))
        return (try Self.read(type, response), response.pause)
    }

    mutating func post(
        _ message: some Encodable, to url: String, as signer: AccountKey.Signer
    ) async throws(IssuerFailure) -> IssuerResponse {
        let payload: [UInt8]
        do { payload = try AccountKey.json(message) } catch { throw IssuerFailure(.other, "\(error)") }
        return try await post(payload, to: url, as: signer)
    }

    mutating func post(
        _ payload: [UInt8], to url: String, as signer: AccountKey.Signer
    ) async throws(IssuerFailure) -> IssuerResponse {
        try Self.check(url)
        var (left, retries) = (Self.mostNonces, 0)
        while true {
            let nonce = try await takeNonce()
            let body: [UInt8]
            do {
                body = try key.sign(payload, for: url, nonce: nonce, as: signer)
            } catch {
                throw IssuerFailure(.other, "\(error)")
            }
            let response = try await send(IssuerRequest(url: url, body: body))
            self.nonce = response.nonce
            guard response.status >= 300 else { return response }
            let wait = response.pause ?? Self.overload.usualWait
            if response.status == 503, retries < Self.overload.maxRetries, wait <= Self.overload.maxWait {
                retries += 1
                await rest(.seconds(wait))
                continue
            }
            let failure = IssuerFailure(response)
            left -= 1
            guard failure.kind == "badNonce", left > 0 else { throw failure }
        }
    }

    private mutating func takeNonce() async throws(IssuerFailure) -> String {
        defer { nonce = nil }
        if let nonce { return nonce }
        let response = try await send(IssuerRequest(url: directory.newNonce))
        guard response.status < 400 else { throw IssuerFailure(response) }
        guard let new = response.nonce, Base64URL.isValid(new) else {
            throw IssuerFailure(.other, "the issuer gives no nonce")
        }
        return new
    }
}
