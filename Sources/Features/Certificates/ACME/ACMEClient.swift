internal import ClusterState
internal import Crypto
internal import FoundationEssentials
internal import SwiftASN1
internal import X509

/// An ACME client (RFC 8555) that obtains certificates for public names with HTTP-01 or DNS-01 challenges.
struct ACMEClient: Sendable {
    /// Suspends the task for a duration.
    typealias SleepFunction = @Sendable (Duration) async -> Void

    /// The account, including its URL once it is registered.
    private(set) var account: Issuance.Account
    private var session: ACMESession
    private let accountOptions: ACMEAccountOptions
    private let sleep: SleepFunction
    private let solver: any ACMEChallengeSolver
    /// The authorizations that this client has responded to. Each gets only one response.
    private var answered: Set<PendingAuthorization> = []

    /// How long the server may take to validate the names and issue the certificate.
    private static let orderTimeoutSeconds: Int64 = 300
    /// How long to wait for the other authorizations after one has failed.
    private static let validationTimeoutSeconds: Int64 = 90
    private static let maxTokenLength = 200

    /// Generates a P-256 private key, in its raw representation.
    static func generateKey() -> [UInt8] { Array(P256.Signing.PrivateKey().rawRepresentation) }

    /// Converts a raw private key to PEM; nil if the key is invalid.
    static func pem(ofKey key: [UInt8]) -> [UInt8]? {
        (try? P256.Signing.PrivateKey(rawRepresentation: key)).map { Array($0.pemRepresentation.utf8) }
    }

    /// Creates a client, and fetches the directory of the account's ACME server.
    init(
        _ account: Issuance.Account, accountOptions: ACMEAccountOptions = ACMEAccountOptions(),
        solver: any ACMEChallengeSolver = HTTPChallengeSolver(), transport send: @escaping ACMETransport,
        sleep: @escaping SleepFunction = { try? await Task.sleep(for: $0) }
    ) async throws(ACMEError) {
        guard let key = ACMEAccountKey(account.key) else { throw ACMEError(.other, "the account's key is damaged") }
        (self.account, self.accountOptions, self.solver, self.sleep) = (account, accountOptions, solver, sleep)
        session = try await ACMESession(account.directoryURL, key, send, sleep)
    }

    /// Registers the account (`newAccount`). For a key that is already registered, the server returns the existing
    /// account.
    mutating func registerAccount() async throws(ACMEError) {
        let url = session.directory.newAccount
        var request = ACMEMessage.NewAccount(contact: accountOptions.email.map { ["mailto:" + $0] })
        do {
            request.externalAccountBinding = try accountOptions.externalAccount.map {
                try session.key.externalAccountBinding(to: $0, for: url)
            }
        } catch {
            throw ACMEError(.other, "\(error)")
        }
        let response = try await session.post(request, to: url, as: .publicKey)
        guard let accountURL = response.location else { throw ACMEError(.other, "the issuer names no account") }
        account.url = accountURL
    }

    // MARK: - Orders

    /// Creates an order (`newOrder`) for `names`, or for all names of `spec`. The key authorizations for its tokens
    /// must be served before `completeOrder` is called.
    /// - Parameter previous: The certificate that the order replaces. Let's Encrypt exempts such orders from its rate
    ///   limits.
    mutating func createOrder(
        _ spec: CertificateSpec, names: [String]? = nil, replacing previous: Issuance.IssuedCertificate? = nil
    ) async throws(ACMEError) -> Issuance.Order {
        let names = names ?? spec.names
        let identifiers = Issuance.Order.identifiers(for: names).map { ACMEMessage.Identifier(value: $0) }
        var request = ACMEMessage.NewOrder(identifiers: identifiers)
        if session.directory.renewalInfo != nil, let previous, previous.spec.directoryURL == spec.directoryURL,
            previous.names.contains(where: names.contains)
        {
            request.replaces = RenewalWindow.certificateID(of: previous)
        }
        let response = try await postNewOrder(request)
        guard let orderURL = response.location else { throw ACMEError(.other, "the issuer names no order") }
        var tokens: [String] = []
        for url in try ACMESession.decode(ACMEMessage.Order.self, response).authorizations {
            let authorization = try await postAsGet(ACMEMessage.Authorization.self, at: url).value
            if authorization.status == "pending", let token = try Self.httpToken(of: authorization) {
                tokens.append(token)
            }
        }
        do {
            return Issuance.Order(
                spec: spec, url: orderURL, key: Self.generateKey(), tokens: tokens,
                thumbprint: try session.key.thumbprint, names: names)
        } catch {
            throw ACMEError(.other, "\(error)")
        }
    }

    /// Posts `newOrder`. Registers the account again if the server has lost it and `mayRegister` is true.
    private mutating func postNewOrder(
        _ request: ACMEMessage.NewOrder, mayRegister: Bool = true
    ) async throws(ACMEError) -> ACMEResponse {
        do throws(ACMEError) {
            return try await post(request, to: session.directory.newOrder)
        } catch {
            // The server has lost the account, or someone has removed it there.
            if error.problemType == "accountDoesNotExist", mayRegister {
                try await registerAccount()
                return try await postNewOrder(request, mayRegister: false)
            }
            let failure = error.attributingNames(among: request.identifiers.map(\.value))
            guard request.replaces != nil, failure.invalidatesOrder, failure.failedNames.isEmpty else { throw failure }
            // Retry without `replaces`: the certificate may already have been replaced, or belong to an earlier
            // account.
            return try await postNewOrder(
                ACMEMessage.NewOrder(identifiers: request.identifiers), mayRegister: mayRegister)
        }
    }

    /// The HTTP-01 token of an authorization; nil if there is none, as for a wildcard. It is validated strictly, because
    /// it is served to anyone who requests it.
    private static func httpToken(of authorization: ACMEMessage.Authorization) throws(ACMEError) -> String? {
        guard let challenge = authorization.challenge(.http01) else { return nil }
        guard let token = challenge.token, token.utf8.count <= maxTokenLength, Base64URL.isValid(token) else {
            throw ACMEError(.other, "the issuer's token isn't valid", invalidatesOrder: true)
        }
        return token
    }

    /// Responds to the challenges, finalizes the order and downloads the certificate. Resumes from any order status,
    /// even if another node created the order.
    mutating func completeOrder(_ order: Issuance.Order) async throws(ACMEError) -> Issuance.IssuedCertificate {
        var waitedSeconds: Int64 = 0
        while true {
            let (resource, retryAfter) = try await postAsGet(ACMEMessage.Order.self, at: order.url)
            switch resource.status {
            case "pending":
                // Some servers keep a failed challenge open and retry it (RFC 8555 §8.2).
                let failure = ACMEError(order: resource, try await respondToChallenges(resource, order))
                if waitedSeconds >= Self.validationTimeoutSeconds, !failure.failedNames.isEmpty { throw failure }
            case "ready": try await finalize(resource, order)
            case "processing": break
            case "valid":
                guard let certificateURL = resource.certificate else {
                    throw ACMEError(.other, "the issuer names no certificate")
                }
                let response = try await session.post([], to: certificateURL, as: .account(account.url))
                return try ACMECertificateCodec.parseChain(response.body, for: order)
            default:
                // One failed name invalidates the order, but the others are still being validated and need their tokens
                // served.
                let authorizations = try await respondToChallenges(resource, order)
                guard authorizations.contains(where: { $0.status == "pending" }),
                    waitedSeconds < Self.validationTimeoutSeconds
                else {
                    throw ACMEError(order: resource, authorizations)
                }
            }
            guard waitedSeconds < Self.orderTimeoutSeconds, !Task.isCancelled else {
                throw ACMEError(.other, "the issuer has taken too long")
            }
            let seconds = min(max(retryAfter ?? 1, 1), 30)
            await sleep(.seconds(seconds))
            waitedSeconds += seconds
        }
    }

    /// Fetches an order's authorizations, and responds to the pending ones that the solver has prepared.
    private mutating func respondToChallenges(
        _ resource: ACMEMessage.Order, _ order: Issuance.Order
    ) async throws(ACMEError) -> [ACMEMessage.Authorization] {
        var authorizations: [ACMEMessage.Authorization] = []
        var unanswered: [(pending: PendingAuthorization, resource: ACMEMessage.Authorization)] = []
        var validating: [PendingAuthorization] = []
        for url in resource.authorizations {
            let authorization = try await postAsGet(ACMEMessage.Authorization.self, at: url).value
            authorizations.append(authorization)
            // The server must not make the solver write records for other names.
            guard authorization.status == "pending", order.names.contains(authorization.name) else { continue }
            let pending = PendingAuthorization(authorization, thumbprint: order.thumbprint)
            if answered.contains(pending) || authorization.challenges.contains(where: { $0.status != "pending" }) {
                validating.append(pending)
            } else {
                unanswered.append((pending, authorization))
            }
        }
        guard !unanswered.isEmpty else { return authorizations }
        // Sorted, so that a node that takes over starts with the same name.
        unanswered.sort { $0.pending.name < $1.pending.name }
        let types = try await solver.prepare(unanswered.map(\.pending), validating: validating)
        for (pending, authorization) in unanswered {
            guard let type = types[pending] else { continue }
            answered.insert(pending)
            try await respond(to: authorization, with: type)
        }
        return authorizations
    }

    /// Asks the server to validate a name.
    private mutating func respond(
        to authorization: ACMEMessage.Authorization, with type: ChallengeType
    ) async throws(ACMEError) {
        guard let challenge = authorization.challenge(type) else {
            let detail = "the issuer doesn't check names over \(type == .http01 ? "HTTP" : "DNS")"
            throw ACMEError(.refused, detail, invalidatesOrder: true)
        }
        do throws(ACMEError) {
            _ = try await post([String: String](), to: challenge.url)
        } catch {
            // Another node, or this node before a restart, has already responded.
            guard error.isChallengeAlreadyAnswered else { throw error }
        }
    }

    /// Submits the CSR for an order whose names are all validated.
    private mutating func finalize(
        _ resource: ACMEMessage.Order, _ order: Issuance.Order
    ) async throws(ACMEError) {
        let request: ACMEMessage.FinalizeRequest
        do {
            request = ACMEMessage.FinalizeRequest(csr: Base64URL.encode(try ACMECertificateCodec.makeCSR(for: order)))
        } catch {
            throw ACMEError(.other, "\(error)", invalidatesOrder: true)
        }
        do throws(ACMEError) {
            _ = try await post(request, to: resource.finalize)
        } catch {
            // Another node has just finalized the order.
            guard error.problemType == "orderNotReady" else { throw error.attributingNames(among: order.names) }
        }
    }

    private mutating func post(
        _ message: some Encodable, to url: String
    ) async throws(ACMEError) -> ACMEResponse {
        try await session.post(message, to: url, as: .account(account.url))
    }

    private mutating func postAsGet<Value: Decodable>(
        _ type: Value.Type, at url: String
    ) async throws(ACMEError) -> (value: Value, retryAfter: Int64?) {
        try await session.postAsGet(type, at: url, as: account.url)
    }
}
