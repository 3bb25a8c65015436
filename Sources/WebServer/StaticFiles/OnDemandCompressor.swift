internal import NIOCore
internal import Releases
internal import Synchronization

/// Compresses files when they are asked for: a site that changes all the time has no compressed versions of its own.
///
/// It works on event loops, so it is for a server with few visitors.
final class LiveVersions: Sendable {
    /// By the file's content; nil where compression does not pay.
    private let known = Mutex<[ObjectID: ByteBuffer?]>([:])
    private static let most = 1000
    /// A smaller file fits into one packet anyway.
    private static let smallest = 1024

    /// The version of a file that the client gets, if it is worth compressing: the answer then says that others may get another.
    func version(of file: PreparedFile, for head: RequestHead, in bytes: Span<UInt8>) -> FileVersion? {
        guard head.range == nil, let packed = packed(file) else { return nil }
        let fields = fields(of: file)
        guard let field = head.acceptEncoding, AcceptedCodings(field, in: bytes).weight(of: .gzip) > 0 else {
            return FileVersion(
                file.own.source, nil, etag: String(decoding: file.own.etag, as: UTF8.self), fields: fields)
        }
        let etag = String(decoding: file.own.etag.dropLast(), as: UTF8.self) + "-gzip\""
        return FileVersion(FileVersion.Source(file.own.source, compressed: packed), .gzip, etag: etag, fields: fields)
    }

    /// The fields of a file's answers, also of those with a part of it.
    func fields(of file: PreparedFile) -> FileFields {
        var fields = file.fields
        fields.varies = fields.varies || packed(file) != nil
        return fields
    }

    /// Nil if the file is not worth compressing, or the site has compressed versions of its own.
    private func packed(_ file: PreparedFile) -> ByteBuffer? {
        guard file.compressed.isEmpty, file.fields.declaredEncoding == nil, let content = file.own.source.content,
            content.readableBytes >= Self.smallest
        else { return nil }
        let object = file.own.source.object
        if let known = known.withLock({ $0[object] }) { return known }
        let packed = content.withUnsafeReadableBytes { LiveCompression.gzip($0) }.map { ByteBuffer(bytes: $0) }
        known.withLock { known in
            if known.count >= Self.most { known = [:] }
            known[object] = .some(packed)
        }
        return packed
    }
}
