internal import Crypto
internal import FoundationEssentials

/// The key of an ACME account, which signs each request as a JWS (RFC 7515, ES256).
struct ACMEAccountKey: Sendable {
    /// How a JWS identifies its signer: by the public key (`jwk`), which the server may not know yet, or by the account
    /// URL (`kid`).
    enum Signer: Sendable {
        case publicKey
        case account(String)
    }

    private struct JWK: Encodable {
        let crv = "P-256"
        let kty = "EC"
        let x: String
        let y: String
    }

    private struct ProtectedHeader: Encodable {
        let alg = "ES256"
        let jwk: JWK?
        let kid: String?
        let nonce: String
        let url: String
    }

    private struct BindingHeader: Encodable {
        let alg = "HS256"
        let kid: String
        let url: String
    }

    /// A JWS in the flattened JSON serialization.
    struct JWS: Encodable {
        let protected: String
        let payload: String
        let signature: String
    }

    private let key: P256.Signing.PrivateKey

    /// Decodes a raw P-256 private key; nil if it is invalid.
    init?(_ bytes: [UInt8]) {
        guard let key = try? P256.Signing.PrivateKey(rawRepresentation: bytes) else { return nil }
        self.key = key
    }

    private var jwk: JWK {
        let point = Array(key.publicKey.rawRepresentation)
        return JWK(x: Base64URL.encode(point.prefix(32)), y: Base64URL.encode(point.suffix(32)))
    }

    /// The JWK thumbprint (RFC 7638), which is part of every key authorization.
    var thumbprint: String {
        get throws { Base64URL.encode(Array(SHA256.hash(data: try Self.canonicalJSON(jwk)))) }
    }

    /// Signs a payload, and returns the JWS to post to `url`.
    func sign(_ payload: [UInt8], for url: String, nonce: String, as signer: Signer) throws -> [UInt8] {
        var account: String?
        if case .account(let accountURL) = signer { account = accountURL }
        let header = ProtectedHeader(jwk: account == nil ? jwk : nil, kid: account, nonce: nonce, url: url)
        let (protected, content) = (Base64URL.encode(try Self.canonicalJSON(header)), Base64URL.encode(payload))
        let signature = try key.signature(for: Data("\(protected).\(content)".utf8))
        return try Self.canonicalJSON(
            JWS(
                protected: protected, payload: content, signature: Base64URL.encode(Array(signature.rawRepresentation)))
        )
    }

    /// The JWS that binds this key to an external account (RFC 8555 §7.3.4).
    func externalAccountBinding(to external: ACMEAccountOptions.ExternalAccount, for url: String) throws -> JWS {
        let protected = Base64URL.encode(try Self.canonicalJSON(BindingHeader(kid: external.keyID, url: url)))
        let payload = Base64URL.encode(try Self.canonicalJSON(jwk))
        let code = HMAC<SHA256>.authenticationCode(
            for: Data("\(protected).\(payload)".utf8), using: SymmetricKey(data: external.key))
        return JWS(protected: protected, payload: payload, signature: Base64URL.encode(Array(code)))
    }

    /// Encodes JSON with sorted keys and no whitespace, as a thumbprint requires.
    static func canonicalJSON(_ value: some Encodable) throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return Array(try encoder.encode(value))
    }
}

/// The URL-safe Base64 encoding (RFC 4648 §5), without padding.
enum Base64URL {
    static func encode(_ bytes: some Sequence<UInt8>) -> String {
        var text = ""
        for character in Data(bytes).base64EncodedString() {
            switch character {
            case "+": text += "-"
            case "/": text += "_"
            case "=": break
            default: text.append(character)
            }
        }
        return text
    }

    /// Whether `text` is non-empty and contains only base64url characters.
    static func isValid(_ text: String) -> Bool {
        !text.isEmpty
            && text.utf8.allSatisfy {
                (48...57).contains($0) || (65...90).contains($0) || (97...122).contains($0) || $0 == 45 || $0 == 95
            }
    }
}
