internal import NIOCore
internal import Releases
internal import Synchronization

/// Compresses files when they are asked for: a site that changes all the time has no compressed versions of its own.
///
/// It works on event loops, so it is for a server with few visitors.
final class OnDemandCompressor: Sendable {
    /// By the file's content; nil where compression does not pay.
    private let cache = Mutex<[ObjectID: ByteBuffer?]>([:])
    private static let maxCacheEntries = 1000
    /// A smaller file fits into one packet anyway.
    private static let minFileSize = 1024

    /// The version of a file that the client gets, if it is worth compressing: the answer then says that others may get another.
    func variant(of file: PreparedFile, for head: RequestHead, in bytes: Span<UInt8>) -> FileVariant? {
        guard head.range == nil, let compressed = gzipped(file) else { return nil }
        let headers = headers(of: file)
        guard let field = head.acceptEncoding, AcceptEncoding(field, in: bytes).weight(of: .gzip) > 0 else {
            return FileVariant(
                file.identity.source, nil, etag: String(decoding: file.identity.etag, as: UTF8.self), headers: headers)
        }
        let etag = String(decoding: file.identity.etag.dropLast(), as: UTF8.self) + "-gzip\""
        return FileVariant(
            FileVariant.Source(file.identity.source, compressed: compressed), .gzip, etag: etag, headers: headers)
    }

    /// The fields of a file's answers, also of those with a part of it.
    func headers(of file: PreparedFile) -> FileHeaders {
        var headers = file.headers
        headers.variesByEncoding = headers.variesByEncoding || gzipped(file) != nil
        return headers
    }

    /// Nil if the file is not worth compressing, or the site has compressed versions of its own.
    private func gzipped(_ file: PreparedFile) -> ByteBuffer? {
        guard file.compressed.isEmpty, file.headers.declaredEncoding == nil, let content = file.identity.source.content,
            content.readableBytes >= Self.minFileSize
        else { return nil }
        let object = file.identity.source.object
        if let known = cache.withLock({ $0[object] }) { return known }
        let compressed = content.withUnsafeReadableBytes { OnTheFlyCompression.gzip($0) }.map { ByteBuffer(bytes: $0) }
        cache.withLock { known in
            if known.count >= Self.maxCacheEntries { known = [:] }
            known[object] = .some(compressed)
        }
        return compressed
    }
}
