internal import HTTPCore
internal import NIOCore
internal import Releases
internal import SiteRules

/// A site file with its variants and precomputed response heads, built on first request.
final class PreparedFile: Sendable {
    let headers: FileHeaders
    /// The uncompressed variant.
    let identity: FileVariant
    /// The compressed variants, in order of preference.
    let compressed: [FileVariant]
    /// The credentials that `_headers` requires; nil for a public file.
    let credentials: Credentials?
    private let reservations: [MemoryReservation]
    /// The prepared file whose bytes and reservations this one shares.
    private let base: PreparedFile?

    /// The header that names the release a response comes from.
    static let releaseHeader: StaticString = "X-Release"

    init(
        _ identity: FileVariant, compressed: [FileVariant] = [], headers: FileHeaders, credentials: Credentials? = nil,
        reservations: [MemoryReservation] = []
    ) {
        (self.identity, self.compressed, self.headers) = (identity, compressed, headers)
        (self.credentials, self.reservations, base) = (credentials, reservations, nil)
    }

    /// Shares the bytes of `base`, with different headers.
    init(_ base: PreparedFile, with headers: FileHeaders, credentials: Credentials?) {
        identity = base.identity.with(headers)
        compressed = headers.declaredEncoding != nil ? [] : base.compressed.map { $0.with(headers) }
        (self.headers, self.credentials, reservations, self.base) = (headers, credentials, [], base)
    }

    /// Negotiates the variant for a request.
    ///
    /// A range request gets the uncompressed file, because many clients send `Accept-Encoding` but don't expect a
    /// compressed range. The exception is an `If-Range` that resumes a compressed variant.
    func variant(for head: RequestHead, in bytes: Span<UInt8>) -> FileVariant {
        guard !compressed.isEmpty, let field = head.acceptEncoding else { return identity }
        let accepted = AcceptEncoding(field, extraValues: head.extraAcceptEncodings, in: bytes)
        guard head.range != nil else { return accepted.preferredVariant(of: compressed) ?? identity }
        guard head.ifRange != nil else { return identity }
        return compressed.first {
            ConditionalRequest.allowsRange(head, of: bytes, etag: $0.etag) && accepted.weight(of: $0.coding) > 0
        } ?? identity
    }
}
