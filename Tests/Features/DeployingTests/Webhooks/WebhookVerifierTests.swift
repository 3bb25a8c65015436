import Deploying
import Testing

/// The signatures come from Python's `hmac`, except the published ones.
@Suite("The check of a webhook")
struct WebhookVerifierTests {
    private static let secret = "0123456789abcdef"
    private static let json = #"{"a": "ü+%"}"#
    private static let form = "payload=%7B%22a%22%3A+%22%C3%BC%2B%25%22%7D"
    private static let jsonSignature = "3fb862733b6b895ab35b153793b28c4de03d731f221739bda565d647e5b06ccf"
    private static let formSignature = "2141406384f44d402ebef45912dd4a7cf0d771facebd3e8d00df9c3ecbafd0b5"
    private static let formType = "application/x-www-form-urlencoded"

    /// Passes the body one byte at a time.
    private func passes(_ headers: [String: String], _ body: String, secret: String = Self.secret) -> Bool {
        guard var verifier = WebhookVerifier(secret: secret, headers: headers) else { return false }
        for byte in body.utf8 { verifier.update([byte]) }
        return verifier.isValid
    }

    @Test(
        "a signature fits only its body and its secret",
        arguments: [
            (["x-hub-signature-256": "sha256=\(jsonSignature)"], json),
            (["x-gitea-signature": jsonSignature], json),
            (["x-forgejo-signature": jsonSignature.uppercased()], json),
            (["x-hub-signature-256": "sha256=\(formSignature)", "content-type": formType], form),
            (["x-gitea-signature": jsonSignature, "content-type": formType + "; charset=utf-8"], form),
        ] as [([String: String], String)])
    func signatures(headers: [String: String], body: String) {
        #expect(passes(headers, body))
        #expect(!passes(headers, body + "x") && !passes(headers, "") && !passes(headers, body, secret: "another"))
    }

    /// From GitHub's page "Validating webhook deliveries", and from the tests of the Standard Webhooks libraries (MIT).
    @Test("the published test vectors pass")
    func publishedVectors() {
        let github = ["x-hub-signature-256": "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17"]
        #expect(passes(github, "Hello, World!", secret: "It's a Secret to Everybody"))
        let standard = [
            "webhook-id": "msg_p5jXN8AQM9LWM0D4loKWxJek", "webhook-timestamp": "1614265330",
            "webhook-signature": "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=",
        ]
        #expect(passes(standard, #"{"test": 2432232314}"#, secret: "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"))
    }

    @Test("a plain token must be the whole secret", arguments: [("x-gitlab-token", ""), ("authorization", "Bearer ")])
    func tokens(name: String, prefix: String) {
        #expect(passes([name: prefix + Self.secret], "anything"))
        for wrong in ["", String(Self.secret.dropLast()), Self.secret + "0"] {
            #expect(WebhookVerifier(secret: Self.secret, headers: [name: prefix + wrong]) == nil)
        }
        #expect(!passes([name: prefix], "", secret: ""))
    }

    @Test("GitLab's signature covers the ID, the time and the body")
    func signingToken() {
        let secret = "whsec_yMnKy8zNzs/Q0dLT1NXW19jZ2tvc3d7f4OHi4+Tl5uc="
        var headers = [
            "webhook-id": "id-1", "webhook-timestamp": "1700000000",
            "webhook-signature": "v1,AAAA v1,56szvT8aehzeBGrpyiXSE/pKAy6EubFXhsDAXn035Kw=",
        ]
        #expect(passes(headers, Self.json, secret: secret) && !passes(headers, "{}", secret: secret))
        headers["webhook-timestamp"] = "1700000001"
        #expect(!passes(headers, Self.json, secret: secret))
    }

    @Test(
        "without a well-formed credential, the body isn't read",
        arguments: ["", "sha256=", "sha1=" + jsonSignature, String(jsonSignature.dropLast()), jsonSignature + "00"])
    func malformed(value: String) {
        #expect(WebhookVerifier(secret: Self.secret, headers: ["x-hub-signature-256": value]) == nil)
    }
}
