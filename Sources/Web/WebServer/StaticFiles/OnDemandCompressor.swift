internal import HTTPCore
internal import NIOCore
internal import Releases
internal import Synchronization

/// Gzips files on demand, for a site that changes constantly and so has no precompressed variants.
///
/// Compression runs on the event loop, so it suits only servers with little traffic.
final class OnDemandCompressor: Sendable {
    /// The compressed bytes by object; nil where compression doesn't pay off.
    private let cache = Mutex<[ObjectID: ByteBuffer?]>([:])
    private static let maxCacheEntries = 1000
    /// A smaller file fits into one packet anyway.
    private static let minFileSize = 1024

    /// The gzip or identity variant for this request, with `Vary` set; nil for a range request or a file that isn't
    /// compressed here.
    func variant(of file: PreparedFile, for head: RequestHead, in bytes: Span<UInt8>) -> FileVariant? {
        guard head.range == nil, let compressed = gzipped(file) else { return nil }
        let headers = headers(of: file)
        guard let field = head.acceptEncoding,
            AcceptEncoding(field, extraValues: head.extraAcceptEncodings, in: bytes).weight(of: .gzip) > 0
        else {
            return FileVariant(
                file.identity.source, nil, etag: String(decoding: file.identity.etag, as: UTF8.self), headers: headers)
        }
        let etag = String(decoding: file.identity.etag.dropLast(), as: UTF8.self) + "-gzip\""
        return FileVariant(
            FileVariant.Source(file.identity.source, compressed: compressed), .gzip, etag: etag, headers: headers)
    }

    /// The headers for all responses with `file`, including partial ones.
    func headers(of file: PreparedFile) -> FileHeaders {
        var headers = file.headers
        headers.variesByEncoding = headers.variesByEncoding || gzipped(file) != nil
        return headers
    }

    /// The gzipped content; nil if the file isn't in memory, isn't worth compressing, or is precompressed.
    private func gzipped(_ file: PreparedFile) -> ByteBuffer? {
        guard file.compressed.isEmpty, file.headers.declaredEncoding == nil, let content = file.identity.source.content,
            content.readableBytes >= Self.minFileSize
        else { return nil }
        let object = file.identity.source.object
        if let cached = cache.withLock({ $0[object] }) { return cached }
        let compressed = content.withUnsafeReadableBytes { OnTheFlyCompression.gzip($0) }.map { ByteBuffer(bytes: $0) }
        cache.withLock { cached in
            if cached.count >= Self.maxCacheEntries { cached = [:] }
            cached[object] = .some(compressed)
        }
        return compressed
    }
}
