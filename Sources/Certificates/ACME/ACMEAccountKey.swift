internal import Crypto
internal import FoundationEssentials

/// The key of an account with an issuer. It signs each request (RFC 7515, with ES256).
struct ACMEAccountKey: Sendable {
    /// Whom a signature is of: a key that the issuer may not know, or an account by its address.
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

    /// A JWS in its flattened JSON form.
    struct JWS: Encodable {
        let protected: String
        let payload: String
        let signature: String
    }

    private let key: P256.Signing.PrivateKey

    /// Nil for what is no key.
    init?(_ bytes: [UInt8]) {
        guard let key = try? P256.Signing.PrivateKey(rawRepresentation: bytes) else { return nil }
        self.key = key
    }

    private var jwk: JWK {
        let point = Array(key.publicKey.rawRepresentation)
        return JWK(x: Base64URL.encode(point.prefix(32)), y: Base64URL.encode(point.suffix(32)))
    }

    /// What stands for the key in the answers to challenges (RFC 7638).
    var thumbprint: String {
        get throws { Base64URL.encode(Array(SHA256.hash(data: try Self.canonicalJSON(jwk)))) }
    }

    /// The body of a request to this address.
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

    /// Proves that this key belongs to an account from the issuer's website (RFC 8555 §7.3.4).
    func externalAccountBinding(to external: ACMEAccountOptions.ExternalAccount, for url: String) throws -> JWS {
        let protected = Base64URL.encode(try Self.canonicalJSON(BindingHeader(kid: external.keyID, url: url)))
        let payload = Base64URL.encode(try Self.canonicalJSON(jwk))
        let code = HMAC<SHA256>.authenticationCode(
            for: Data("\(protected).\(payload)".utf8), using: SymmetricKey(data: external.key))
        return JWS(protected: protected, payload: payload, signature: Base64URL.encode(Array(code)))
    }

    /// Names in their order, and no blanks: a thumbprint needs both.
    static func canonicalJSON(_ value: some Encodable) throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return Array(try encoder.encode(value))
    }
}

/// Base64 for addresses (RFC 4648 §5), without padding.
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

    /// Whether a text has nothing but the characters of this alphabet.
    static func isValid(_ text: String) -> Bool {
        !text.isEmpty
            && text.utf8.allSatisfy {
                (48...57).contains($0) || (65...90).contains($0) || (97...122).contains($0) || $0 == 45 || $0 == 95
            }
    }
}
