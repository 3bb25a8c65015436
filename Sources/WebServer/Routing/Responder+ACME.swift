internal import NIOCore

extension Responder {
    private static let acmeChallengePrefix = "/.well-known/acme-challenge/"

    /// What an issuer of certificates gets to see, to know that a name leads here (RFC 8555 §8.3): from each node, whatever becomes of the
    /// site. Nil for all other paths, and for tokens that this cluster has not asked for: the site may have them.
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
