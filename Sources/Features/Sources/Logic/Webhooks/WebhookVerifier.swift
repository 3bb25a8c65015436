internal import Crypto

/// Checks that a webhook's sender knows the secret. The body is hashed as it arrives, and is never parsed or kept.
///
/// A request passes if any of its credentials is right. Times aren't checked, because a Pi's clock may be wrong, and a
/// replayed request only causes a poll.
public struct WebhookVerifier {
    /// An HMAC-SHA256 in progress, and the values that the sender claims for it.
    private struct Signature {
        var hmac: HMAC<SHA256>
        let claims: [[UInt8]]
        /// Set if the signed text is the form's decoded `payload`, as with Gitea and Forgejo.
        var form: FormPayloadDecoder?
    }

    /// The headers with a hexadecimal signature of the body, in lower case.
    private static let signatureHeaders = ["x-hub-signature-256", "x-gitea-signature", "x-forgejo-signature"]
    /// The prefix of GitLab's signing tokens.
    private static let signingTokenPrefix = "whsec_"

    private var signatures: [Signature] = []
    private let hasValidToken: Bool

    /// Starts to check a request; nil if no body can make it valid.
    /// - Parameters:
    ///   - secret: The webhook's secret.
    ///   - headers: The request's headers, by their names in lower case.
    public init?(secret: String, headers: [String: String]) {
        guard !secret.isEmpty else { return nil }
        let key = SymmetricKey(data: Array(secret.utf8))
        let tokens = [headers["x-gitlab-token"], headers["authorization"].flatMap(Self.bearerToken)]
        // Keys are compared in constant time, and digests hide the secret's length.
        let digest = { (text: String) in SymmetricKey(data: SHA256.hash(data: Array(text.utf8))) }
        hasValidToken = tokens.contains { $0.map(digest) == digest(secret) }
        let claims = Self.signatureHeaders.compactMap { headers[$0].flatMap(Self.hexadecimalSignature) }
        if !claims.isEmpty {
            signatures.append(Signature(hmac: HMAC(key: key), claims: claims))
            if headers["content-type"]?.lowercased().hasPrefix("application/x-www-form-urlencoded") == true {
                signatures.append(Signature(hmac: HMAC(key: key), claims: claims, form: FormPayloadDecoder()))
            }
        }
        if let signature = Self.gitLabSignature(secret: secret, headers: headers) { signatures.append(signature) }
        guard hasValidToken || !signatures.isEmpty else { return nil }
    }

    /// Adds the next bytes of the body.
    public mutating func update(_ bytes: [UInt8]) {
        for index in signatures.indices {
            let signed = signatures[index].form?.decode(bytes) ?? bytes
            signatures[index].hmac.update(data: signed)
        }
    }

    /// Whether the request with the body so far is authentic. Compares in constant time.
    public var isValid: Bool {
        hasValidToken
            || signatures.contains { signature in
                let expected = signature.hmac.finalize()
                return signature.claims.contains { expected == $0 }
            }
    }

    private static func bearerToken(_ value: String) -> String? {
        value.prefix(7).lowercased() == "bearer " ? String(value.dropFirst(7)) : nil
    }

    private static func hexadecimalSignature(_ value: String) -> [UInt8]? {
        let digits = value.utf8.dropFirst(value.hasPrefix("sha256=") ? 7 : 0).map(\.hexadecimalValue)
        let values = digits.compactMap { $0 }
        guard digits.count == 2 * SHA256.byteCount, values.count == digits.count else { return nil }
        return stride(from: 0, to: values.count, by: 2).map { values[$0] << 4 | values[$0 + 1] }
    }

    /// GitLab signs `ID.TIMESTAMP.BODY` with the bytes of its signing token, as in Standard Webhooks.
    private static func gitLabSignature(secret: String, headers: [String: String]) -> Signature? {
        guard secret.hasPrefix(signingTokenPrefix), let key = decodeBase64(secret.dropFirst(signingTokenPrefix.count)),
            let id = headers["webhook-id"], let time = headers["webhook-timestamp"],
            let list = headers["webhook-signature"]
        else { return nil }
        let claims = list.split(separator: " ").filter { $0.hasPrefix("v1,") }.compactMap {
            decodeBase64($0.dropFirst(3))
        }
        var hmac = HMAC<SHA256>(key: SymmetricKey(data: key))
        hmac.update(data: Array("\(id).\(time).".utf8))
        return Signature(hmac: hmac, claims: claims)
    }

    /// Returns nil for invalid or empty text.
    private static func decodeBase64(_ text: Substring) -> [UInt8]? {
        let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)
        var (bytes, bits, bitCount) = ([UInt8](), 0, 0)
        for character in text.utf8.prefix(while: { $0 != UInt8(ascii: "=") }) {
            guard let value = alphabet.firstIndex(of: character) else { return nil }
            (bits, bitCount) = ((bits & 0xFF) << 6 | value, bitCount + 6)
            guard bitCount >= 8 else { continue }
            bitCount -= 8
            bytes.append(UInt8(truncatingIfNeeded: bits >> bitCount))
        }
        return bytes.isEmpty ? nil : bytes
    }
}
