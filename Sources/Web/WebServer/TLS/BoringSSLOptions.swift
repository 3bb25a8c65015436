internal import CNIOBoringSSL
internal import NIOSSL

/// The server options that NIOSSL has no API for, set on its BoringSSL context.
enum BoringSSLOptions {
    /// Whether the processor has instructions for AES. Raspberry Pis before the Pi 5 don't, and ChaCha20 is several times
    /// faster there.
    static var hasAESHardware: Bool { EVP_has_aes_hardware() != 0 }

    /// Makes the context use ``SessionTicketKeys``. With `prefersOwnCiphers`, TLS 1.2 follows the server's order of cipher
    /// suites. TLS 1.3 considers the hardware by itself.
    static func apply(to context: NIOSSLContext, prefersOwnCiphers: Bool) {
        guard let pointer = pointer(of: context) else { return }
        SSL_CTX_set_ticket_aead_method(pointer, ticketMethod)
        if prefersOwnCiphers { SSL_CTX_set_options(pointer, UInt32(SSL_OP_CIPHER_SERVER_PREFERENCE)) }
    }

    /// Makes the context resume only the sessions that were created with the same `id`, of at most 32 bytes.
    static func setSessionIDContext(_ id: [UInt8], of context: NIOSSLContext) {
        guard let pointer = pointer(of: context) else { return }
        SSL_CTX_set_session_id_context(pointer, id, id.count)
    }

    /// The context's pointer is private. If a later NIOSSL renames it, the defaults stay and the tests say so.
    private static func pointer(of context: NIOSSLContext) -> OpaquePointer? {
        Mirror(reflecting: context).descendant("sslContext") as? OpaquePointer
    }

    /// Never changed or freed.
    nonisolated(unsafe) private static let ticketMethod: UnsafePointer<SSL_TICKET_AEAD_METHOD> = {
        let method = UnsafeMutablePointer<SSL_TICKET_AEAD_METHOD>.allocate(capacity: 1)
        method.initialize(
            to: SSL_TICKET_AEAD_METHOD(
                max_overhead: { _ in SessionTicketKeys.overhead },
                seal: { _, output, outputCount, capacity, input, count in
                    let ticket = SessionTicketKeys.shared.seal(Array(UnsafeBufferPointer(start: input, count: count)))
                    return copy(ticket, to: output, outputCount, capacity) ? 1 : 0
                },
                open: { _, output, outputCount, capacity, input, count in
                    let session = SessionTicketKeys.shared.open(Array(UnsafeBufferPointer(start: input, count: count)))
                    return copy(session, to: output, outputCount, capacity)
                        ? ssl_ticket_aead_success : ssl_ticket_aead_ignore_ticket
                }))
        return UnsafePointer(method)
    }()
}

/// Stores a callback's result. Returns false if there is none, or if it doesn't fit.
private func copy(
    _ bytes: [UInt8]?, to output: UnsafeMutablePointer<UInt8>?, _ count: UnsafeMutablePointer<Int>?, _ capacity: Int
) -> Bool {
    guard let bytes, let output, let count, bytes.count <= capacity else { return false }
    output.update(from: bytes, count: bytes.count)
    count.pointee = bytes.count
    return true
}
