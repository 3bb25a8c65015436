internal import NIOCore
internal import Releases
internal import SiteRules

/// A file of the site with all that its responses have in common, made when it is first asked for.
final class PreparedFile: Sendable {
    let headers: FileHeaders
    /// The file as it is.
    let identity: FileVariant
    /// In the order in which they are preferred.
    let compressed: [FileVariant]
    /// Who may see it; nil if everybody may.
    let credentials: Credentials?
    private let reservations: [MemoryReservation]
    /// Whose bytes these are.
    private let base: PreparedFile?

    /// Says which release a response is from.
    static let releaseHeader: StaticString = "X-Release"

    init(
        _ identity: FileVariant, compressed: [FileVariant] = [], headers: FileHeaders, credentials: Credentials? = nil,
        reservations: [MemoryReservation] = []
    ) {
        (self.identity, self.compressed, self.headers) = (identity, compressed, headers)
        (self.credentials, self.reservations, base) = (credentials, reservations, nil)
    }

    /// The same bytes with other fields.
    init(_ base: PreparedFile, with headers: FileHeaders, credentials: Credentials?) {
        identity = base.identity.with(headers)
        compressed = headers.declaredEncoding != nil ? [] : base.compressed.map { $0.with(headers) }
        (self.headers, self.credentials, reservations, self.base) = (headers, credentials, [], base)
    }

    /// The version that a request gets.
    ///
    /// A part is one of the file as it is: many programs that ask for one say also that they accept compression, and don't expect it
    /// here. Only who has begun with a compressed version goes on with it.
    func variant(for head: RequestHead, in bytes: Span<UInt8>) -> FileVariant {
        guard !compressed.isEmpty, let field = head.acceptEncoding else { return identity }
        let accepted = AcceptEncoding(field, and: head.extraAcceptEncodings, in: bytes)
        guard head.range != nil else { return accepted.preferredVariant(of: compressed) ?? identity }
        guard head.ifRange != nil else { return identity }
        return compressed.first {
            ConditionalRequest.allowsRange(head, of: bytes, etag: $0.etag) && accepted.weight(of: $0.coding) > 0
        } ?? identity
    }
}
