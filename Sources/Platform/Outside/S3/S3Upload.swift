/// Writes one object of unknown size: in one request if it is small, and else as a multipart upload.
///
/// The object appears only when ``finish()`` succeeds. A call that throws has aborted the upload.
public struct S3Upload: Sendable {
    /// The size of a part, in bytes. One part is in memory.
    public static let partSize = 8 << 20
    /// The max number of parts, which makes 80 GB.
    public static let maxParts = 10_000

    private let connection: S3Connection
    private let key: String
    private let headers: [String: String]
    private var buffer: [UInt8] = []
    private var uploadID: String?
    private var partTags: [String] = []

    init(_ connection: S3Connection, key: String, headers: [String: String]) {
        (self.connection, self.key, self.headers) = (connection, key, headers)
    }

    /// Appends bytes, and sends each part that is full.
    public mutating func write(_ bytes: [UInt8]) async throws(S3Error) {
        var rest = bytes[...]
        while !rest.isEmpty {
            if buffer.count == Self.partSize { try await sendPart() }
            let count = min(rest.count, Self.partSize - buffer.count)
            buffer += rest.prefix(count)
            rest = rest.dropFirst(count)
        }
    }

    /// Sends the rest, and returns the object's entity tag.
    @discardableResult
    public mutating func finish() async throws(S3Error) -> String {
        guard let id = uploadID else { return try await S3Client(connection).put(key, buffer, headers: headers) }
        try await sendPart()
        let parts = partTags.enumerated().map { index, tag in
            XMLTree("Part", children: [XMLTree("PartNumber", String(index + 1)), XMLTree("ETag", "\"\(tag)\"")])
        }
        let body = Array(XMLTree("CompleteMultipartUpload", children: parts).serialized().utf8)
        let response = try await send(
            .init(
                method: "POST", key: key, query: [("uploadId", id)], headers: ["Content-Type": "application/xml"],
                body: body))
        guard let root = S3Response.document(response.body), root.name == "CompleteMultipartUploadResult" else {
            await abort()
            throw S3Error(.invalidResponse, "the provider doesn't confirm the upload")
        }
        uploadID = nil
        return S3Response.etag(root["ETag"]?.text)
    }

    /// Asks the provider to drop the parts. It tries for at most five seconds, also in a cancelled task.
    public mutating func abort() async {
        buffer = []
        guard let id = uploadID else { return }
        uploadID = nil
        let (connection, request) = (
            connection, S3Connection.Request(method: "DELETE", key: key, query: [("uploadId", id)])
        )
        _ = await Task { await Timeout.run(.seconds(5)) { try await connection.send(request) } }.value
    }

    private mutating func sendPart() async throws(S3Error) {
        if uploadID == nil {
            let response = try await send(.init(method: "POST", key: key, query: [("uploads", "")], headers: headers))
            uploadID = S3Response.document(response.body)?["UploadId"]?.text
        }
        guard let id = uploadID else { throw S3Error(.invalidResponse, "the provider doesn't start the upload") }
        guard partTags.count < Self.maxParts else {
            await abort()
            throw S3Error(.rejected, "the object is larger than 80 GB")
        }
        let query = [("partNumber", String(partTags.count + 1)), ("uploadId", id)]
        let response = try await send(.init(method: "PUT", key: key, query: query, body: buffer))
        partTags.append(S3Response.etag(response.headers["etag"]))
        buffer.removeAll(keepingCapacity: true)
    }

    private mutating func send(_ request: S3Connection.Request) async throws(S3Error) -> OutsideHTTPResponse {
        do {
            return try await connection.send(request)
        } catch {
            await abort()
            throw error
        }
    }
}
