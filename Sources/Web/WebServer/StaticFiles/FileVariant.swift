internal import NIOCore
internal import Releases

/// One representation of a file: uncompressed, or in one content coding.
///
/// A class, because every request passes one around, and copying its fields would take a dozen retains.
final class FileVariant: Sendable {
    /// The location of the variant's bytes.
    struct Source: Sendable {
        /// The file's path without a leading slash; empty for a part of a packed object (a file's compressed variants,
        /// stored as one object).
        let path: String
        let object: ObjectID
        let objectSize: UInt64
        /// The variant's byte range within the object.
        let range: Range<UInt64>
        /// The bytes, if they are cached in memory.
        var content: ByteBuffer?

        /// A whole file.
        init(_ file: SiteFile, content: ByteBuffer?) {
            path = file.path
            (object, objectSize, range, self.content) = (file.object, file.size, 0..<file.size, content)
        }

        /// A file that was compressed on demand and exists only in memory.
        init(_ source: Source, compressed content: ByteBuffer) {
            (path, object, objectSize) = (source.path, source.object, source.objectSize)
            (range, self.content) = (0..<UInt64(content.readableBytes), content)
        }

        /// A range of a packed object, which holds a file's compressed variants. `content` is the whole object, if
        /// cached.
        init(_ packed: Manifest.Entry, _ range: Range<UInt64>, of content: ByteBuffer?) {
            path = ""
            (object, objectSize, self.range) = (packed.object, packed.size, range)
            self.content = content?.getSlice(at: Int(range.lowerBound), length: range.count)
        }
    }

    let coding: CompressedVariants.Coding?
    let source: Source
    /// The entity tag, including its quotes.
    let etag: [UInt8]
    /// The head of the 200 response.
    let head: ResponseHead
    let notModifiedHead: ResponseHead

    var size: UInt64 { UInt64(source.range.count) }

    init(_ source: Source, _ coding: CompressedVariants.Coding? = nil, etag: String, headers: FileHeaders) {
        self.source = source
        self.coding = coding
        self.etag = Array(etag.utf8)
        var head = ResponseHead(.ok)
        head.add("Content-Length", String(source.range.count))
        Self.addRepresentationHeaders(&head, coding, etag, headers)
        self.head = head.withHTTP2Cache
        var notModified = ResponseHead(.notModified)
        notModified.add("ETag", etag)
        headers.addCommon(to: &notModified)
        notModified.isHTML = headers.isHTML
        self.notModifiedHead = notModified.withHTTP2Cache
    }

    /// A copy with different headers.
    func with(_ headers: FileHeaders) -> FileVariant {
        FileVariant(source, coding, etag: String(decoding: etag, as: UTF8.self), headers: headers)
    }

    /// The head of a 206 response for `range` (RFC 9110 §15.3.7).
    func partialHead(_ range: Range<UInt64>, _ headers: FileHeaders) -> ResponseHead {
        var head = ResponseHead(.partialContent)
        head.add("Content-Length", String(range.count))
        head.add("Content-Range", "bytes \(range.lowerBound)-\(range.upperBound - 1)/\(size)")
        Self.addRepresentationHeaders(&head, coding, String(decoding: etag, as: UTF8.self), headers)
        return head
    }

    /// The head for serving the file as an error page with `status`: no `Accept-Ranges` and no `ETag`.
    func errorPageHead(_ status: ResponseStatus, _ headers: FileHeaders) -> ResponseHead {
        var head = ResponseHead(status)
        head.add("Content-Length", String(size))
        if let coding { head.add("Content-Encoding", coding.token) }
        headers.addAll(to: &head)
        return head
    }

    private static func addRepresentationHeaders(
        _ head: inout ResponseHead, _ coding: CompressedVariants.Coding?, _ etag: String, _ headers: FileHeaders
    ) {
        if let coding { head.add("Content-Encoding", coding.token) }
        head.add("ETag", etag)
        head.add("Accept-Ranges", "bytes")
        headers.addAll(to: &head)
    }
}
