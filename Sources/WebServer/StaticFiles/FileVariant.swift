internal import NIOCore
internal import Releases

/// One form in which a file is sent: as it is, or compressed.
struct FileVariant: Sendable {
    /// Where its bytes are.
    struct Source: Sendable {
        /// The path of the file, without a slash at its beginning; nothing for a compressed version.
        let path: String
        let object: ObjectID
        let objectSize: UInt64
        /// Which of the object's bytes it is.
        let range: Range<UInt64>
        /// The bytes, if they are kept in memory.
        var content: ByteBuffer?

        /// All of a file.
        init(_ file: SiteFile, content: ByteBuffer?) {
            path = file.path
            (object, objectSize, range, self.content) = (file.object, file.size, 0..<file.size, content)
        }

        /// Compressed bytes of a file, which are in memory alone.
        init(_ source: Source, compressed content: ByteBuffer) {
            (path, object, objectSize) = (source.path, source.object, source.objectSize)
            (range, self.content) = (0..<UInt64(content.readableBytes), content)
        }

        /// A part of an object, whose bytes may be in memory.
        init(_ packed: Manifest.Entry, _ range: Range<UInt64>, of content: ByteBuffer?) {
            path = ""
            (object, objectSize, self.range) = (packed.object, packed.size, range)
            self.content = content?.getSlice(at: Int(range.lowerBound), length: range.count)
        }
    }

    let coding: CompressedVariants.Coding?
    let source: Source
    /// With its quotes.
    let etag: [UInt8]
    /// The head of all of it, and of 304.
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

    /// The same with other fields.
    func with(_ headers: FileHeaders) -> FileVariant {
        FileVariant(source, coding, etag: String(decoding: etag, as: UTF8.self), headers: headers)
    }

    /// The head of a part of it (RFC 9110 §15.3.7).
    func partialHead(_ range: Range<UInt64>, _ headers: FileHeaders) -> ResponseHead {
        var head = ResponseHead(.partialContent)
        head.add("Content-Length", String(range.count))
        head.add("Content-Range", "bytes \(range.lowerBound)-\(range.upperBound - 1)/\(size)")
        Self.addRepresentationHeaders(&head, coding, String(decoding: etag, as: UTF8.self), headers)
        return head
    }

    /// Its head as the page of another status: without ranges, and nothing to compare it with later.
    func errorPageHead(_ status: ResponseStatus, _ headers: FileHeaders) -> ResponseHead {
        var head = ResponseHead(status)
        head.add("Content-Length", String(size))
        if let coding { head.add("Content-Encoding", coding.token) }
        headers.addAll(&head)
        return head
    }

    private static func addRepresentationHeaders(
        _ head: inout ResponseHead, _ coding: CompressedVariants.Coding?, _ etag: String, _ headers: FileHeaders
    ) {
        if let coding { head.add("Content-Encoding", coding.token) }
        head.add("ETag", etag)
        head.add("Accept-Ranges", "bytes")
        headers.addAll(&head)
    }
}
