internal import NIOCore
internal import Releases

/// One form in which a file is sent: as it is, or compressed.
struct FileVersion: Sendable {
    /// Where its bytes are.
    struct Source: Sendable {
        /// The path of the file, without a slash at its beginning; nothing for a compressed version.
        let path: String
        let object: ObjectID
        let objectSize: UInt64
        /// Which of the object's bytes it is.
        let part: Range<UInt64>
        /// The bytes, if they are kept in memory.
        var content: ByteBuffer?

        /// All of a file.
        init(_ file: SiteFile, content: ByteBuffer?) {
            path = file.path
            (object, objectSize, part, self.content) = (file.object, file.size, 0..<file.size, content)
        }

        /// Compressed bytes of a file, which are in memory alone.
        init(_ source: Source, compressed content: ByteBuffer) {
            (path, object, objectSize) = (source.path, source.object, source.objectSize)
            (part, self.content) = (0..<UInt64(content.readableBytes), content)
        }

        /// A part of an object, whose bytes may be in memory.
        init(_ packed: Manifest.Entry, _ part: Range<UInt64>, of content: ByteBuffer?) {
            path = ""
            (object, objectSize, self.part) = (packed.object, packed.size, part)
            self.content = content?.getSlice(at: Int(part.lowerBound), length: part.count)
        }
    }

    let coding: PackedVersions.Coding?
    let source: Source
    /// With its quotes.
    let etag: [UInt8]
    /// The head of all of it, and of 304.
    let head: ResponseHead
    let notModified: ResponseHead

    var size: UInt64 { UInt64(source.part.count) }

    init(_ source: Source, _ coding: PackedVersions.Coding? = nil, etag: String, fields: FileFields) {
        self.source = source
        self.coding = coding
        self.etag = Array(etag.utf8)
        var head = ResponseHead(.ok)
        head.add("Content-Length", String(source.part.count))
        Self.describe(&head, coding, etag, fields)
        self.head = head.kept
        var notModified = ResponseHead(.notModified)
        notModified.add("ETag", etag)
        fields.addCommon(to: &notModified)
        notModified.isPage = fields.isPage
        self.notModified = notModified.kept
    }

    /// The same with other fields.
    func with(_ fields: FileFields) -> FileVersion {
        FileVersion(source, coding, etag: String(decoding: etag, as: UTF8.self), fields: fields)
    }

    /// The head of a part of it (RFC 9110 §15.3.7).
    func partialHead(_ range: Range<UInt64>, _ fields: FileFields) -> ResponseHead {
        var head = ResponseHead(.partialContent)
        head.add("Content-Length", String(range.count))
        head.add("Content-Range", "bytes \(range.lowerBound)-\(range.upperBound - 1)/\(size)")
        Self.describe(&head, coding, String(decoding: etag, as: UTF8.self), fields)
        return head
    }

    /// Its head as the page of another status: without ranges, and nothing to compare it with later.
    func pageHead(_ status: Status, _ fields: FileFields) -> ResponseHead {
        var head = ResponseHead(status)
        head.add("Content-Length", String(size))
        if let coding { head.add("Content-Encoding", coding.token) }
        fields.describe(&head)
        return head
    }

    private static func describe(
        _ head: inout ResponseHead, _ coding: PackedVersions.Coding?, _ etag: String, _ fields: FileFields
    ) {
        if let coding { head.add("Content-Encoding", coding.token) }
        head.add("ETag", etag)
        head.add("Accept-Ranges", "bytes")
        fields.describe(&head)
    }
}
