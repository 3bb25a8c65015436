internal import NIOCore

extension Responder {
    private static let acmeChallengePrefix = "/.well-known/acme-challenge/"

    /// The response to an ACME HTTP-01 challenge (RFC 8555 §8.3). Every node serves it, whatever the state of the site.
    ///
    /// Returns nil for other paths and for unknown tokens, which the site itself may serve.
    func acmeChallengeResponse(at path: String) -> Response? {
        guard path.utf8.starts(with: Self.acmeChallengePrefix.utf8),
            let keyAuthorization = endpoints.node.acmeKeyAuthorization(
                String(path.dropFirst(Self.acmeChallengePrefix.count)))
        else { return nil }
        var head = ResponseHead(.ok)
        head.add("Content-Length", String(keyAuthorization.utf8.count))
        head.add("Content-Type", "application/octet-stream")
        head.add("Cache-Control", "no-store")
        return Response(head, .memory(ByteBuffer(string: keyAuthorization)))
    }
}
