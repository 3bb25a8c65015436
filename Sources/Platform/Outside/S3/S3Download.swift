/// Reads one object in ranges. A broken connection repeats only one range, and all ranges are of the same version.
public struct S3Download: Sendable {
    /// The max size of a chunk, in bytes.
    public static let chunkSize = 4 << 20

    private let connection: S3Connection
    private let key: String
    private var etag: String?
    private var offset = 0
    /// The size of the object in bytes; nil before the first chunk. The server chooses it, so the caller limits it.
    public private(set) var size: Int?
    /// The `Content-Encoding` of the chunks; empty if they have none.
    public private(set) var contentEncoding = ""
    /// Whether to ask the provider not to decompress an object that is stored with gzip.
    public var acceptsGzip = false

    init(_ connection: S3Connection, key: String, etag: String?) {
        (self.connection, self.key, self.etag) = (connection, key, etag?.isEmpty == true ? nil : etag)
    }

    /// Returns the next chunk; nil after the last one.
    public mutating func next() async throws(S3Error) -> [UInt8]? {
        guard offset != size else { return nil }
        let headers = ["Range": "bytes=\(offset)-\(offset + Self.chunkSize - 1)"]
        var request = S3Connection.Request(method: "GET", key: key, headers: headers, maxResponseSize: Self.chunkSize)
        if acceptsGzip { request.unsignedHeaders["Accept-Encoding"] = "gzip" }
        let response = try await connection.send(request, accepting: [416])
        let changed = S3Error(.changed, "the object has changed while it was read")
        if response.status == 416 {
            // An empty object has no first byte.
            guard offset == 0, let empty = try await S3Client(connection).head(key)?.object, empty.size == 0,
                etag ?? empty.etag == empty.etag
            else { throw changed }
            size = 0
            return nil
        }
        let tag = S3Response.etag(response.headers["etag"])
        guard etag ?? tag == tag else { throw changed }
        let (count, range) = (response.body.count, response.headers["content-range"])
        let isWhole = offset == 0 && (response.status == 200 || count == 0 && range?.hasSuffix("/0") == true)
        guard let total = isWhole ? count : S3Response.objectSize(contentRange: range, offset: offset, count: count)
        else { throw S3Error(.invalidResponse, "the provider sends another part of the object than was asked for") }
        guard size ?? total == total else { throw changed }
        contentEncoding = response.headers["content-encoding"] ?? ""
        (etag, size, offset) = (tag, total, offset + count)
        return count == 0 ? nil : response.body
    }
}
