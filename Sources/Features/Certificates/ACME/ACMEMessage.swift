/// The JSON objects of ACME (RFC 8555 §7.1), with only the fields that Bramble uses.
enum ACMEMessage {
    struct Directory: Decodable {
        let newNonce: String
        let newAccount: String
        let newOrder: String
        var renewalInfo: String?
    }

    struct Order: Decodable {
        let status: String
        let authorizations: [String]
        let finalize: String
        var certificate: String?
        var error: Problem?
    }

    struct Authorization: Decodable {
        let status: String
        let identifier: Identifier
        let challenges: [Challenge]
        var wildcard: Bool?

        /// The name as it was ordered. The identifier of a wildcard lacks the `*.` (RFC 8555 §7.1.4).
        var name: String {
            (wildcard == true && !identifier.value.hasPrefix("*.") ? "*." : "") + identifier.value.lowercased()
        }

        /// The challenge of this type, if the server offers one.
        func challenge(_ type: ChallengeType) -> Challenge? { challenges.first { $0.type == type.rawValue } }
    }

    struct Identifier: Codable {
        var type = "dns"
        let value: String
    }

    struct Challenge: Decodable {
        let type: String
        let url: String
        let status: String
        var token: String?
        var error: Problem?
    }

    /// A problem document (RFC 7807).
    struct Problem: Decodable {
        var type: String?
        var detail: String?
        var subproblems: [Problem]?
        var identifier: Identifier?
    }

    /// When to renew a certificate (RFC 9773 §4.2).
    struct RenewalInfo: Decodable {
        struct Window: Decodable {
            let start: String
            let end: String
        }

        let suggestedWindow: Window
    }

    // MARK: - Requests

    struct NewAccount: Encodable {
        let termsOfServiceAgreed = true
        var contact: [String]?
        var externalAccountBinding: ACMEAccountKey.JWS?
    }

    struct NewOrder: Encodable {
        let identifiers: [Identifier]
        var replaces: String?
    }

    struct FinalizeRequest: Encodable {
        let csr: String
    }
}
