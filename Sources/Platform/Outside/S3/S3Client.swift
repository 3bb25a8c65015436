/// A client for one S3 bucket. Keys are relative to the bucket's prefix. Calls may run in parallel.
///
/// Every call retries, so an error is final. Large objects move in parts, so memory doesn't grow with their size.
public struct S3Client: Sendable {
    /// The max number of requests that one caller should have in flight.
    public static let maxParallelRequests = OutsideHTTPClient.maxConnectionsPerHost
    /// The max number of keys that one request lists or deletes.
    public static let maxKeysPerRequest = 1000
    /// The max size of all keys and entity tags of a listing, in bytes.
    private static let maxListingSize = 48 << 20

    private let connection: S3Connection

    /// Creates a client. `backoff` is the delay before the first retry.
    public init(_ bucket: S3Bucket, http: any OutsideHTTPTransport, backoff: Duration = .milliseconds(200)) {
        connection = S3Connection(bucket, http: http, backoff: backoff)
    }

    init(_ connection: S3Connection) { self.connection = connection }

    /// What takes up space without being listed.
    public var leftovers: S3Leftovers { S3Leftovers(connection: connection) }

    /// Lists all objects whose keys start with `prefix`, in the order of their keys. More than `maxCount` are an error.
    public func list(prefix: String = "", maxCount: Int) async throws(S3Error) -> [S3Object] {
        var (objects, token, pages, size) = ([S3Object](), String?.none, 0, 0)
        repeat {
            let page = try await page(prefix: prefix, after: token)
            (token, pages) = (page.next, pages + 1)
            objects += page.objects
            size += page.objects.reduce(0) { $0 + $1.key.utf8.count + $1.etag.utf8.count }
            guard objects.count <= maxCount, size <= Self.maxListingSize else {
                throw S3Error(.tooLarge, "the bucket has more than \(maxCount) objects, or 48 MB of names")
            }
            // Pages can be short or empty, but not for ever.
            guard pages <= 100 + objects.count / 10 else {
                throw S3Error(.invalidResponse, "the provider's list of objects doesn't end")
            }
        } while token != nil
        return objects
    }

    /// Describes an object, with its response headers by their names in lower case; nil if there is no such object.
    public func head(_ key: String) async throws(S3Error) -> (object: S3Object, headers: [String: String])? {
        // An answer to HEAD has no body that could name the region, or say that the bucket is missing.
        if !connection.isVerified { _ = try await page(prefix: key, after: nil, count: 1) }
        let response = try await connection.send(.init(method: "HEAD", key: key), accepting: [404])
        guard response.status != 404 else { return nil }
        let size = max(0, response.headers["content-length"].flatMap { Int($0) } ?? 0)
        return (S3Object(key: key, size: size, etag: S3Response.etag(response.headers["etag"])), response.headers)
    }

    /// Starts to read an object. With `etag`, any other version of it is the error `changed`.
    public func download(_ key: String, etag: String? = nil) -> S3Download {
        S3Download(connection, key: key, etag: etag)
    }

    /// Writes an object in one request, and returns its entity tag.
    /// - Parameters:
    ///   - key: The key.
    ///   - body: The content.
    ///   - headers: Such as `Content-Type`.
    ///   - sha256: The content's hash in hexadecimal, if the caller has it. The server refuses other content.
    @discardableResult
    public func put(_ key: String, _ body: [UInt8], headers: [String: String] = [:], sha256: String? = nil)
        async throws(S3Error) -> String
    {
        let request = S3Connection.Request(method: "PUT", key: key, headers: headers, body: body, digest: sha256)
        return S3Response.etag(try await connection.send(request).headers["etag"])
    }

    /// Starts to write an object of any size. Nothing is sent yet.
    public func upload(_ key: String, headers: [String: String] = [:]) -> S3Upload {
        S3Upload(connection, key: key, headers: headers)
    }

    /// Deletes objects, and returns those that the provider kept, each with its reason. A missing one counts as deleted.
    public func delete(_ keys: [String]) async throws(S3Error) -> [(key: String, reason: String)] {
        var failures: [(key: String, reason: String)] = []
        var singles = keys.filter { !Self.survivesXML($0) }
        let others = keys.filter(Self.survivesXML)
        for start in stride(from: 0, to: others.count, by: Self.maxKeysPerRequest) {
            let batch = Array(others[start...].prefix(Self.maxKeysPerRequest))
            if batch.count > 1, let kept = try await deleteBatch(batch) { failures += kept } else { singles += batch }
        }
        for key in singles {
            do throws(S3Error) {
                _ = try await connection.send(.init(method: "DELETE", key: key), accepting: [404])
            } catch {
                guard error.kind == .denied || error.kind == .rejected else { throw error }
                failures.append((key, error.description))
            }
        }
        return failures
    }

    private func page(prefix: String, after token: String?, count: Int = maxKeysPerRequest)
        async throws(S3Error) -> S3Response.Page
    {
        var query = [("list-type", "2"), ("encoding-type", "url"), ("max-keys", String(count))]
        let start = connection.bucket.prefix + prefix
        if !start.isEmpty { query.append(("prefix", start)) }
        if let token { query.append(("continuation-token", token)) }
        let response = try await connection.send(.init(method: "GET", query: query))
        guard let page = S3Response.page(response.body, prefix: connection.bucket.prefix) else {
            throw S3Error(.invalidResponse, "the endpoint doesn't answer with a list of objects")
        }
        return page
    }

    /// Returns the keys that are still there; nil if the provider has no bulk delete.
    private func deleteBatch(_ keys: [String]) async throws(S3Error) -> [(key: String, reason: String)]? {
        let prefix = connection.bucket.prefix
        let objects = keys.map { XMLTree("Object", children: [XMLTree("Key", prefix + $0)]) }
        let body = Array(XMLTree("Delete", children: [XMLTree("Quiet", "true")] + objects).serialized().utf8)
        let headers = ["Content-Type": "application/xml"]
        let response: OutsideHTTPResponse
        do {
            response = try await connection.send(
                .init(method: "POST", query: [("delete", "")], headers: headers, body: body))
        } catch {
            guard error.kind == .rejected else { throw error }
            return nil
        }
        guard let failures = S3Response.deleteFailures(response.body, hiding: connection.bucket.secret) else {
            throw S3Error(.invalidResponse, "the provider doesn't say which objects it has deleted")
        }
        return failures.map { (String(decoding: $0.key.utf8.dropFirst(prefix.utf8.count), as: UTF8.self), $0.reason) }
    }

    /// Whether the server reads the same key from XML. That has no control characters, and some parsers trim spaces.
    private static func survivesXML(_ key: String) -> Bool {
        key.first?.isWhitespace == false && key.last?.isWhitespace == false
            && key.unicodeScalars.allSatisfy { $0.value >= 0x20 && $0.value != 0xFFFE && $0.value != 0xFFFF }
    }
}
