internal import HTTPCore
internal import Synchronization

/// Redirects HTTP requests to HTTPS, if that is enabled and HTTPS is available.
final class HTTPSRedirector: Sendable {
    private let certificates: ServerCertificateStore
    /// The HTTPS port; 0 while it isn't bound or redirects are disabled.
    private let port = Atomic<UInt16>(0)

    init(_ certificates: ServerCertificateStore) { self.certificates = certificates }

    /// Sets the port to redirect to; nil stops redirecting.
    func setPort(to port: UInt16?) { self.port.store(port ?? 0, ordering: .relaxed) }

    /// The HTTPS URL for this request; nil if it shouldn't be redirected.
    func location(for head: RequestHead, in bytes: Span<UInt8>, of client: ClientInfo) -> String? {
        let port = port.load(ordering: .relaxed)
        guard port != 0, certificates.hasSource, let host = head.host, !host.isEmpty else { return nil }
        let text = bytes.text(host)
        // A colon inside IPv6 brackets doesn't start a port.
        let end = text.lastIndex(of: ":").flatMap { text[$0...].contains("]") ? nil : $0 } ?? text.endIndex
        let path = bytes.percentEncodedText(head.path)
        // A tunnel's visitors reach its far end, not this server's port.
        let hasDefaultPort = port == 443 || client.connector != nil
        return "https://" + text[..<end] + (hasDefaultPort ? "" : ":\(port)") + (path.isEmpty ? "/" : path)
            + bytes.percentEncodedText(head.query)
    }
}
