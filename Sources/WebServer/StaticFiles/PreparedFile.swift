internal import NIOCore
internal import Releases
internal import SiteRules

/// A file of the site with all that its responses have in common, made when it is first asked for.
final class PreparedFile: Sendable {
    let fields: FileFields
    /// The file as it is.
    let own: FileVersion
    /// In the order in which they are preferred.
    let compressed: [FileVersion]
    /// Who may see it; nil if everybody may.
    let credentials: Credentials?
    private let memory: [MemoryShare]
    /// Whose bytes these are.
    private let base: PreparedFile?

    /// Says which release a response is from.
    static let releaseField: StaticString = "X-Release"

    init(
        _ own: FileVersion, compressed: [FileVersion] = [], fields: FileFields, credentials: Credentials? = nil,
        memory: [MemoryShare] = []
    ) {
        (self.own, self.compressed, self.fields) = (own, compressed, fields)
        (self.credentials, self.memory, base) = (credentials, memory, nil)
    }

    /// The same bytes with other fields.
    init(_ base: PreparedFile, with fields: FileFields, credentials: Credentials?) {
        own = base.own.with(fields)
        compressed = fields.declaredEncoding != nil ? [] : base.compressed.map { $0.with(fields) }
        (self.fields, self.credentials, memory, self.base) = (fields, credentials, [], base)
    }

    /// The version that a request gets.
    ///
    /// A part is one of the file as it is: many programs that ask for one say also that they accept compression, and don't expect it
    /// here. Only who has begun with a compressed version goes on with it.
    func version(for head: RequestHead, in bytes: Span<UInt8>) -> FileVersion {
        guard !compressed.isEmpty, let field = head.acceptEncoding else { return own }
        let accepted = AcceptedCodings(field, and: head.moreEncodings, in: bytes)
        guard head.range != nil else { return accepted.best(of: compressed) ?? own }
        guard head.ifRange != nil else { return own }
        return compressed.first {
            Conditional.allowsRange(head, of: bytes, etag: $0.etag) && accepted.weight(of: $0.coding) > 0
        } ?? own
    }
}
