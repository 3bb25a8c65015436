internal import FoundationEssentials
internal import Wire

/// Parses the responses of S3.
public enum S3Response {
    /// The max size of an XML document, in bytes: 1,000 keys of 1 KB, percent-encoded.
    static let maxDocumentSize = 4 << 20
    /// The max size of a key, in bytes.
    public static let maxKeySize = 1024
    private static let maxTagSize = 256

    /// One page of a listing.
    public struct Page: Hashable, Sendable {
        /// The objects, in the order of their keys.
        public var objects: [S3Object]
        /// The token for the next page; nil on the last one.
        public var next: String?
    }

    /// What the server says about a request that failed.
    public struct Failure: Hashable, Sendable {
        let status: Int
        let code: String
        let message: String
        /// The bucket's region, if the server names one that can be a part of a host name.
        let region: String?

        /// Whether the server asks for fewer requests.
        var isThrottling: Bool { status == 429 || status == 503 || code == "SlowDown" }

        /// Whether the same request may succeed later.
        var isTransient: Bool {
            isThrottling || [408, 500, 502, 504].contains(status)
                || ["InternalError", "RequestTimeout", "OperationAborted"].contains(code)
        }

        /// The error for the caller.
        public func error(hiding secret: String) -> S3Error {
            let words = [String(status), code, message].filter { !$0.isEmpty }.joined(separator: " ")
            let detail = RemoteText.sanitized(words, hiding: [secret])
            if code == "NoSuchBucket" { return S3Error(.noSuchBucket, "the bucket doesn't exist") }
            if code == "InvalidObjectState" {
                return S3Error(
                    .denied, "the object is archived, and must first be restored at the provider (\(detail))")
            }
            if status == 507 || ["cap exceeded", "quota"].contains(where: { words.lowercased().contains($0) }),
                !isTransient
            {
                return S3Error(
                    status == 403 ? .denied : .rejected,
                    "a cap or quota is used up, and must be raised at the provider (\(detail))")
            }
            if isTransient { return S3Error(.unavailable, "the provider is busy or broken (\(detail))") }
            return switch status {
            case 401, 403: S3Error(.denied, "the key is wrong or lacks a permission (\(detail))")
            case 404: S3Error(.noSuchKey, "the provider doesn't find it (\(detail))")
            case 412: S3Error(.changed, "the object has changed while it was read")
            case 300..<400: S3Error(.rejected, "the bucket is at another endpoint or in another region (\(detail))")
            default: S3Error(.rejected, "the provider refuses the request (\(detail))")
            }
        }
    }

    /// The failure in `response`; nil if the request succeeded.
    /// - Parameter mayFailLate: Whether the request is one that can fail after the status 200 was sent.
    public static func failure(of response: OutsideHTTPResponse, mayFailLate: Bool = false) -> Failure? {
        let isSuccess = (200..<300).contains(response.status)
        guard !isSuccess || mayFailLate else { return nil }
        let root = document(response.body).flatMap { $0.name == "Error" ? $0 : nil }
        guard !isSuccess || root != nil else { return nil }
        let region = (response.headers["x-amz-bucket-region"] ?? root?["Region"]?.text).flatMap { region in
            (1...64).contains(region.utf8.count) && URLEncoding.encode(region) == region && !region.contains(".")
                ? region : nil
        }
        return Failure(
            status: response.status, code: root?["Code"]?.text ?? "", message: root?["Message"]?.text ?? "",
            region: region)
    }

    /// Parses the answer to ListObjectsV2; nil if it is anything else, so that an incomplete list is never used.
    public static func page(_ body: [UInt8], prefix: String) -> Page? {
        guard let root = document(body), root.name == "ListBucketResult" else { return nil }
        let isEncoded = root["EncodingType"]?.text == "url"
        var objects: [S3Object] = []
        for entry in root.children where entry.name == "Contents" {
            guard let text = entry["Key"]?.text,
                let key = isEncoded ? PercentDecoded(text.utf8, isForm: true).text : text,
                key.utf8.count <= maxKeySize, key.utf8.starts(with: prefix.utf8),
                let size = entry["Size"].flatMap({ Int($0.text) }), size >= 0
            else { return nil }
            objects.append(
                S3Object(
                    key: String(decoding: key.utf8.dropFirst(prefix.utf8.count), as: UTF8.self), size: size,
                    etag: etag(entry["ETag"]?.text), modified: entry["LastModified"].flatMap { time($0.text) }))
        }
        guard root["IsTruncated"]?.text == "true" else { return Page(objects: objects, next: nil) }
        guard let token = root["NextContinuationToken"]?.text, (1...8192).contains(token.utf8.count) else { return nil }
        return Page(objects: objects, next: token)
    }

    /// Parses the answer to DeleteObjects into the keys that are still there, each with the reason; nil if it is
    /// anything else.
    public static func deleteFailures(_ body: [UInt8], hiding secret: String) -> [(key: String, reason: String)]? {
        guard let root = document(body), root.name == "DeleteResult" else { return nil }
        return root.children.filter { $0.name == "Error" && $0["Code"]?.text != "NoSuchKey" }.map { error in
            let words = ["Code", "Message"].compactMap { error[$0]?.text }.joined(separator: " ")
            return (error["Key"]?.text ?? "", RemoteText.sanitized(words, hiding: [secret]))
        }
    }

    /// The size of the whole object, if `Content-Range` describes exactly `count` bytes from `offset` on.
    public static func objectSize(contentRange: String?, offset: Int, count: Int) -> Int? {
        let start = "bytes \(offset)-\(offset + count - 1)/"
        guard count > 0, let contentRange, contentRange.hasPrefix(start),
            let size = Int(contentRange.dropFirst(start.count)), size >= offset + count
        else { return nil }
        return size
    }

    static func document(_ body: [UInt8]) -> XMLTree? {
        // While a request takes long, AWS sends white space. A declaration can't follow that.
        XMLReader.parse(Array(body.drop { $0 <= 0x20 }), maxSize: maxDocumentSize)
    }

    /// An entity tag without its quotes, and without anything that can't be sent in a header.
    static func etag(_ text: String?) -> String {
        let tag = (text ?? "").utf8.dropFirst(text?.hasPrefix("W/") == true ? 2 : 0).prefix(maxTagSize)
        return String(decoding: tag.filter { (0x23...0x7E).contains($0) }, as: UTF8.self)
    }

    /// Parses a time such as `2009-10-12T17:50:30.000Z`.
    private static func time(_ text: String) -> Int? {
        let date = try? Date.ISO8601FormatStyle().parse(String(text.prefix(19)) + "Z")
        return date.flatMap { Int(exactly: $0.timeIntervalSince1970.rounded(.down)) }
    }
}
