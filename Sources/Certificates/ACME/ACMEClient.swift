internal import Crypto
internal import FoundationEssentials
public import Publishing
internal import SwiftASN1
internal import X509

/// Gets certificates for public names from an issuer (ACME, RFC 8555), which asks each name's web server for a page.
public struct IssuerVisit: Sendable {
    /// Lets time pass.
    public typealias Rest = @Sendable (Duration) async -> Void

    /// The account as the issuer has it.
    public private(set) var account: Issuance.Account
    private var exchange: IssuerExchange
    private let details: AccountDetails
    private let rest: Rest
    /// The challenges that the issuer was told to validate. Each is posted once.
    private var answered: Set<String> = []

    /// For so long an issuer may look at the names, and then make the certificate.
    private static let patience: Int64 = 300
    /// How many seconds to wait for the other names after one has failed.
    private static let validationTime: Int64 = 90
    private static let longestToken = 200

    /// A key that nothing else has.
    public static func newKey() -> [UInt8] { Array(P256.Signing.PrivateKey().rawRepresentation) }

    /// A key as web servers read it; nil for what is none.
    public static func text(ofKey key: [UInt8]) -> [UInt8]? {
        (try? P256.Signing.PrivateKey(rawRepresentation: key)).map { Array($0.pemRepresentation.utf8) }
    }

    /// Asks the issuer of this account where it takes requests.
    public init(
        _ account: Issuance.Account, details: AccountDetails = AccountDetails(), by send: @escaping IssuerTransport,
        rest: @escaping Rest = { try? await Task.sleep(for: $0) }
    ) async throws(IssuerFailure) {
        guard let key = AccountKey(account.key) else { throw IssuerFailure(.other, "the account's key is damaged") }
        (self.account, self.details, self.rest) = (account, details, rest)
        exchange = try await IssuerExchange(account.issuer, key, send, rest)
    }

    /// Has the issuer know the account. One that it knows already stays the same.
    public mutating func register() async throws(IssuerFailure) {
        let url = exchange.directory.newAccount
        var request = IssuerMessage.NewAccount(contact: details.email.map { ["mailto:" + $0] })
        do {
            request.externalAccountBinding = try details.external.map { try exchange.key.binding(to: $0, for: url) }
        } catch {
            throw IssuerFailure(.other, "\(error)")
        }
        let response = try await exchange.post(request, to: url, as: .key)
        guard let address = response.location else { throw IssuerFailure(.other, "the issuer names no account") }
        account.address = address
    }

    // MARK: - An order

    /// Orders a certificate for these names, or all of `wish`. The answers to its tokens must be there before it is collected.
    /// - Parameter previous: the certificate that it replaces. Let's Encrypt exempts such orders from its limits.
    public mutating func order(
        _ wish: CertificateWish, names: [String]? = nil, replacing previous: Issuance.Issued? = nil
    ) async throws(IssuerFailure) -> Issuance.Order {
        let names = names ?? wish.names
        var request = IssuerMessage.NewOrder(identifiers: names.map { IssuerMessage.Identifier(value: $0) })
        if exchange.directory.renewalInfo != nil, let previous, previous.wish.issuer == wish.issuer,
            previous.names.contains(where: names.contains)
        {
            request.replaces = RenewalWindow.identifier(of: previous)
        }
        let response = try await place(request)
        guard let address = response.location else { throw IssuerFailure(.other, "the issuer names no order") }
        var tokens: [String] = []
        for url in try IssuerExchange.read(IssuerMessage.Order.self, response).authorizations {
            let authorization = try await read(IssuerMessage.Authorization.self, at: url).value
            if authorization.status == "pending" { tokens.append(try Self.token(of: authorization)) }
        }
        do {
            return Issuance.Order(
                wish: wish, address: address, key: Self.newKey(), tokens: tokens,
                thumbprint: try exchange.key.thumbprint, names: names)
        } catch {
            throw IssuerFailure(.other, "\(error)")
        }
    }

    private mutating func place(
        _ request: IssuerMessage.NewOrder, mayRegister: Bool = true
    ) async throws(IssuerFailure) -> IssuerResponse {
        do throws(IssuerFailure) {
            return try await post(request, to: exchange.directory.newOrder)
        } catch {
            // It has forgotten the account, or somebody has removed it there.
            if error.kind == "accountDoesNotExist", mayRegister {
                try await register()
                return try await place(request, mayRegister: false)
            }
            let failure = error.blaming(among: request.identifiers.map(\.value))
            guard request.replaces != nil, failure.endsOrder, failure.names.isEmpty else { throw failure }
            // Another order may have replaced it already, or it belongs to an earlier account.
            return try await place(IssuerMessage.NewOrder(identifiers: request.identifiers), mayRegister: mayRegister)
        }
    }

    /// Whoever asks for a token gets to see it, so it must be nothing but one.
    private static func token(of authorization: IssuerMessage.Authorization) throws(IssuerFailure) -> String {
        guard let page = authorization.page else {
            throw IssuerFailure(.refused, "the issuer doesn't check names over HTTP", endsOrder: true)
        }
        guard let token = page.token, token.utf8.count <= longestToken, Base64URL.isValid(token) else {
            throw IssuerFailure(.other, "the issuer's token isn't valid", endsOrder: true)
        }
        return token
    }

    /// Has the issuer look at the names, and gets the certificate. It goes on wherever the order is, also if another node began it.
    public mutating func collect(_ order: Issuance.Order) async throws(IssuerFailure) -> Issuance.Issued {
        var waited: Int64 = 0
        while true {
            let (state, pause) = try await read(IssuerMessage.Order.self, at: order.address)
            switch state.status {
            case "pending":
                // Some issuers keep a failed challenge open, and try it again (RFC 8555 §8.2).
                let failure = Self.reason(of: state, try await validate(state))
                if waited >= Self.validationTime, !failure.names.isEmpty { throw failure }
            case "ready": try await finalize(state, order)
            case "processing": break
            case "valid":
                guard let address = state.certificate else {
                    throw IssuerFailure(.other, "the issuer names no certificate")
                }
                let response = try await exchange.post([], to: address, as: .account(account.address))
                return try IssuedChain.read(response.body, for: order)
            default:
                // One name that fails ends the order. The others are still being validated, and need their tokens.
                let authorizations = try await validate(state)
                guard authorizations.contains(where: { $0.status == "pending" }), waited < Self.validationTime else {
                    throw Self.reason(of: state, authorizations)
                }
            }
            guard waited < Self.patience, !Task.isCancelled else {
                throw IssuerFailure(.other, "the issuer has taken too long")
            }
            let seconds = min(max(pause ?? 1, 1), 30)
            await rest(.seconds(seconds))
            waited += seconds
        }
    }

    /// Reads an order's authorizations, and has the issuer validate those that it hasn't begun with.
    private mutating func validate(
        _ state: IssuerMessage.Order
    ) async throws(IssuerFailure) -> [IssuerMessage.Authorization] {
        var authorizations: [IssuerMessage.Authorization] = []
        for url in state.authorizations {
            let authorization = try await read(IssuerMessage.Authorization.self, at: url).value
            authorizations.append(authorization)
            guard authorization.status == "pending", let page = authorization.page, page.status == "pending",
                answered.insert(page.url).inserted
            else { continue }
            do throws(IssuerFailure) {
                _ = try await post([String: String](), to: page.url)
            } catch {
                // Another node, or this one before a restart, was first.
                guard error.isAlreadyAnswered else { throw error }
            }
        }
        return authorizations
    }

    private mutating func finalize(
        _ state: IssuerMessage.Order, _ order: Issuance.Order
    ) async throws(IssuerFailure) {
        let request: IssuerMessage.Request
        do {
            request = IssuerMessage.Request(csr: Base64URL.text(try IssuedChain.request(for: order)))
        } catch {
            throw IssuerFailure(.other, "\(error)", endsOrder: true)
        }
        do throws(IssuerFailure) {
            _ = try await post(request, to: state.finalize)
        } catch {
            // Another node was a moment faster.
            guard error.kind == "orderNotReady" else { throw error.blaming(among: order.names) }
        }
    }

    /// Why nothing came of an order: what the issuer says of a name is more use than what it says of the whole.
    private static func reason(
        of state: IssuerMessage.Order, _ authorizations: [IssuerMessage.Authorization]
    ) -> IssuerFailure {
        let names = authorizations.compactMap { authorization in
            authorization.challenges.compactMap(\.error).first { _ in authorization.status != "valid" }.map {
                IssuerFailure($0, isOfName: true).of(authorization.identifier.value.lowercased())
            }
        }
        guard let first = names.first else {
            guard let problem = state.error else {
                return IssuerFailure(.other, "the order has expired", endsOrder: true)
            }
            return IssuerFailure(problem, isOfName: true).blaming(among: authorizations.map(\.identifier.value))
        }
        var failure = IssuerFailure(first.reason, first.detail, endsOrder: true)
        failure.names = names
        return failure
    }

    private mutating func post(
        _ message: some Encodable, to url: String
    ) async throws(IssuerFailure) -> IssuerResponse {
        try await exchange.post(message, to: url, as: .account(account.address))
    }

    private mutating func read<Value: Decodable>(
        _ type: Value.Type, at url: String
    ) async throws(IssuerFailure) -> (value: Value, pause: Int64?) {
        try await exchange.read(type, at: url, as: account.address)
    }
}
