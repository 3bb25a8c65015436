internal import HTTPCore
internal import NIOCore
internal import SiteRules

extension Responder {
    private static let acmeChallengePrefix = "/.well-known/acme-challenge/"

    /// The response to an ACME HTTP-01 challenge (RFC 8555 §8.3). Every node serves it, whatever the state of the site.
    ///
    /// Returns nil for other paths and for unknown tokens, which the site itself may serve.
    func acmeChallengeResponse(at path: String, _ request: RequestHead, in bytes: Span<UInt8>) -> Response? {
        guard path.utf8.starts(with: Self.acmeChallengePrefix.utf8) else { return nil }
        let token = String(path.dropFirst(Self.acmeChallengePrefix.count))
        let host = RuleRequest.withoutTrailingDot(RuleRequest.host(of: bytes.text(request.host ?? 0..<0)))
        guard let keyAuthorization = endpoints.node.acmeKeyAuthorization(token, host) else { return nil }
        var head = ResponseHead(.ok)
        head.add("Content-Length", String(keyAuthorization.utf8.count))
        head.add("Content-Type", "application/octet-stream")
        head.add("Cache-Control", "no-store")
        return Response(head, .memory(ByteBuffer(string: keyAuthorization)))
    }
}
