/// Finds and deletes what takes up space in a bucket without being listed: the versions of deleted objects, and
/// unfinished multipart uploads.
public struct S3Leftovers: Sendable {
    /// A version, a delete marker or an upload.
    public struct Item: Hashable, Sendable {
        /// The name of the element that lists an item.
        enum Kind: String {
            case version = "Version"
            case deleteMarker = "DeleteMarker"
            case upload = "Upload"
        }

        /// The key without the bucket's prefix.
        public let key: String
        /// The ID of the version or upload. It is never empty, which would stand for the current object.
        public let id: String
        let kind: Kind
        let isCurrent: Bool
    }

    private static let maxItems = 50_000
    private static let maxPages = 500

    let connection: S3Connection

    /// Returns all versions of each deleted object, by key. It has none if the provider or the key can't list them,
    /// unless an earlier deletion has shown that there are some: then it throws.
    public func deletedObjects(prefix: String) async throws(S3Error) -> [String: [Item]] {
        do {
            return Dictionary(grouping: try await list("versions", prefix: prefix), by: \.key)
                .filter { !$0.value.contains(where: \.isCurrent) }
        } catch {
            if connection.keepsVersions { throw error }
            return [:]
        }
    }

    /// Returns the unfinished uploads; none if the provider or the key can't list them.
    public func uploads(prefix: String) async -> [Item] { (try? await list("uploads", prefix: prefix)) ?? [] }

    /// Deletes items of one key for good. Delete markers go last, because a version that stays would reappear.
    public func delete(_ items: [Item]) async throws(S3Error) {
        for item in items.filter({ $0.kind != .deleteMarker }) + items.filter({ $0.kind == .deleteMarker }) {
            let query = [(item.kind == .upload ? "uploadId" : "versionId", item.id)]
            _ = try await connection.send(.init(method: "DELETE", key: item.key, query: query), accepting: [404])
        }
    }

    /// Whether the bucket is known to have a default retention period.
    public func hasRetention() async -> Bool { await configuration("object-lock")?["Rule"] != nil }

    /// Whether a lifecycle rule is known to delete all old versions below `prefix`.
    public func versionsExpire(prefix: String) async -> Bool {
        let exceptions = ["Tag", "NewerNoncurrentVersions", "ObjectSizeLessThan"]
        return await configuration("lifecycle")?.children.contains { rule in
            rule["Status"]?.text == "Enabled" && rule["NoncurrentVersionExpiration"] != nil
                && exceptions.allSatisfy { rule.descendants(named: $0).isEmpty }
                && rule.descendants(named: "Prefix").allSatisfy {
                    (connection.bucket.prefix + prefix).hasPrefix($0.text)
                }
        } ?? false
    }

    /// Parses the answer to ListObjectVersions or ListMultipartUploads; nil if it is anything else.
    /// - Returns: The items, and the parameters for the next page, if there is one.
    public static func page(_ body: [UInt8], prefix: String) -> (items: [Item], next: [(String, String)])? {
        let roots = ["ListVersionsResult", "ListMultipartUploadsResult"]
        guard let root = S3Response.document(body), roots.contains(root.name) else { return nil }
        var items: [Item] = []
        for entry in root.children {
            guard let kind = Item.Kind(rawValue: entry.name) else { continue }
            guard let key = entry["Key"]?.text.utf8, key.count <= S3Response.maxKeySize, key.starts(with: prefix.utf8),
                let id = entry[kind == .upload ? "UploadId" : "VersionId"]?.text, (1...1024).contains(id.utf8.count)
            else { return nil }
            items.append(
                Item(
                    key: String(decoding: key.dropFirst(prefix.utf8.count), as: UTF8.self), id: id, kind: kind,
                    isCurrent: kind == .version && entry["IsLatest"]?.text != "false"))
        }
        guard root["IsTruncated"]?.text == "true" else { return (items, []) }
        let markers = [("key", "Key"), ("version-id", "VersionId"), ("upload-id", "UploadId")]
        let next = markers.map { ("\($0)-marker", root["Next\($1)Marker"]?.text ?? "") }.filter { !$0.1.isEmpty }
        return next.isEmpty ? nil : (items, next)
    }

    private func configuration(_ name: String) async -> XMLTree? {
        (try? await connection.send(.init(method: "GET", query: [(name, "")]))).flatMap { S3Response.document($0.body) }
    }

    private func list(_ resource: String, prefix: String) async throws(S3Error) -> [Item] {
        var (items, next, headers) = ([Item](), [(String, String)](), [String: String]())
        for _ in 0..<Self.maxPages where items.count <= Self.maxItems {
            let query = [(resource, ""), ("prefix", connection.bucket.prefix + prefix)] + next
            let response = try await connection.send(.init(method: "GET", query: query, headers: headers))
            guard let page = Self.page(response.body, prefix: connection.bucket.prefix) else {
                guard headers.isEmpty else { break }
                // Without it, Google lists versions in a format of its own.
                headers["x-amz-interop-list-objects-format"] = "enabled"
                continue
            }
            items += page.items.filter { $0.key.hasPrefix(prefix) }
            next = page.next
            if next.isEmpty { return items }
        }
        throw S3Error(.invalidResponse, "the provider gives no complete list of \(resource)")
    }
}
