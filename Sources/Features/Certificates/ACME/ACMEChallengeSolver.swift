internal import Crypto

/// A name that the ACME server has yet to validate, with the challenges that it offers for it.
struct PendingAuthorization: Hashable, Sendable {
    /// The ordered name. A wildcard starts with `*.`.
    let name: String
    /// The token of the HTTP-01 challenge; nil if the server offers none.
    let httpToken: String?
    /// The TXT value that answers the DNS-01 challenge; nil if the server offers none.
    let txtValue: String?

    /// Creates an authorization.
    init(name: String, httpToken: String?, txtValue: String?) {
        (self.name, self.httpToken, self.txtValue) = (name, httpToken, txtValue)
    }

    /// `thumbprint` is that of the account key.
    init(_ authorization: ACMEMessage.Authorization, thumbprint: String) {
        let txtValue = authorization.challenge(.dns01)?.token.map {
            Base64URL.encode(Array(SHA256.hash(data: Array("\($0).\(thumbprint)".utf8))))
        }
        self.init(name: authorization.name, httpToken: authorization.challenge(.http01)?.token, txtValue: txtValue)
    }

    /// The name of the TXT record for the DNS-01 challenge of `name` (RFC 8555 §8.4).
    static func txtName(for name: String) -> String {
        "_acme-challenge." + (name.hasPrefix("*.") ? String(name.dropFirst(2)) : name)
    }
}

/// How the ACME server validates a name.
enum ChallengeType: String, Sendable {
    /// It fetches a page from port 80.
    case http01 = "http-01"
    /// It looks up a TXT record.
    case dns01 = "dns-01"
}

/// Puts the responses to challenges in place before the ACME server is asked to check them.
protocol ACMEChallengeSolver: Sendable {
    /// Returns the challenge to answer now for each of `unanswered`. One that is left out is offered again at the next
    /// poll of the order.
    /// - Parameter validating: The authorizations that the server is checking. Their responses must stay in place.
    func prepare(
        _ unanswered: [PendingAuthorization], validating: [PendingAuthorization]
    ) async throws(ACMEError) -> [PendingAuthorization: ChallengeType]
}

/// Picks HTTP-01 for every name. The caller already serves the order's tokens.
struct HTTPChallengeSolver: ACMEChallengeSolver {
    /// Returns HTTP-01 for all of `unanswered`.
    func prepare(
        _ unanswered: [PendingAuthorization], validating: [PendingAuthorization]
    ) -> [PendingAuthorization: ChallengeType] {
        Dictionary(unanswered.map { ($0, .http01) }) { first, _ in first }
    }
}
