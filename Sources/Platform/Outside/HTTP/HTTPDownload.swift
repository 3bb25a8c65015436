internal import Wire

/// Reads a large file from a public URL in constant memory. It follows redirects, and resumes after a break.
///
/// It sends no credentials, and never follows a redirect from `https` to `http`. The caller limits the size.
public struct HTTPDownload {
    /// A part of the file.
    public struct Chunk: Sendable {
        /// Its position. It follows the previous chunk, or is 0 if the server couldn't resume.
        public let offset: Int
        /// Its content.
        public let bytes: [UInt8]
    }

    private static let maxRedirects = 10
    /// How many requests in a row may end without getting further than an earlier one.
    private static let maxFailures = 4

    /// The size of the file in bytes; nil before the first chunk, and if the server doesn't say.
    public private(set) var size: Int?
    private let url: String
    private let client: OutsideHTTPClient
    private let deadline: ContinuousClock.Instant
    private let retryDelay: Duration
    private var body: OutsideHTTPClient.Body?
    /// The value for `If-Range`. Without one, a second response could be of another version of the file.
    private var validator: String?
    private var (offset, maxOffset, failures) = (0, 0, 0)

    /// Creates a download. `client` needs an idle timeout, which is what ends a stalled request.
    /// - Parameters:
    ///   - timeout: The limit for the whole download.
    ///   - retryDelay: The pause after a break, which doubles with each failure in a row.
    public init(_ url: String, client: OutsideHTTPClient, timeout: Duration, retryDelay: Duration = .seconds(1)) {
        (self.url, self.client, deadline, self.retryDelay) = (url, client, .now + timeout, retryDelay)
    }

    /// Returns the next chunk; nil after the last one. A failure before the first byte isn't retried.
    public mutating func next() async throws(OutsideHTTPError) -> Chunk? {
        while true {
            guard ContinuousClock.now < deadline else { throw OutsideHTTPError("the download takes too long") }
            do throws(OutsideHTTPError) {
                if body == nil { try await connect() }
                guard let bytes = try await body?.next() else {
                    guard offset >= size ?? 0 else { throw OutsideHTTPError("the connection was cut") }
                    return nil
                }
                let chunk = Chunk(offset: offset, bytes: bytes)
                offset += bytes.count
                if offset > maxOffset { (maxOffset, failures) = (offset, 0) }
                return chunk
            } catch {
                body = nil
                let delay = Backoff(from: retryDelay, to: .seconds(60)).delay(doublings: failures)
                guard maxOffset > 0, failures < Self.maxFailures,
                    (try? await Task.sleep(for: delay)) != nil
                else { throw error }
                failures += 1
            }
        }
    }

    /// Each attempt starts at the first URL, because the target of a redirect may have expired.
    private mutating func connect() async throws(OutsideHTTPError) {
        var request = OutsideHTTPRequest(url: url, headers: ["Accept-Encoding": "identity"])
        if offset > 0, let validator {
            (request.headers["Range"], request.headers["If-Range"]) = ("bytes=\(offset)-", validator)
        }
        for _ in 0...Self.maxRedirects {
            let (head, body) = try await client.open(request)
            guard [301, 302, 303, 307, 308].contains(head.status) else {
                try accept(head)
                self.body = body
                return
            }
            guard let target = head.headers["location"].flatMap({ URLEncoding.resolve($0, against: request.url) })
            else { throw OutsideHTTPError("the server redirects to a URL that is invalid or isn't https") }
            request.url = target
        }
        throw OutsideHTTPError("the server redirects more than \(Self.maxRedirects) times")
    }

    private mutating func accept(_ head: OutsideHTTPResponse) throws(OutsideHTTPError) {
        let tag = head.headers["etag"].flatMap { $0.hasPrefix("W/") ? nil : $0 } ?? head.headers["last-modified"]
        switch head.status {
        case 200:
            (offset, validator) = (0, tag)
            size = head.headers["content-length"].flatMap { Int($0) }.map { max(0, $0) }
        case 206:
            guard offset > 0, tag == validator, head.headers["content-range"]?.hasPrefix("bytes \(offset)-") == true
            else {
                validator = nil
                throw OutsideHTTPError("the server sends another part of the file than was asked for")
            }
        default:
            if head.status == 416 { validator = nil }
            throw OutsideHTTPError("the server answers with the status \(head.status)")
        }
    }
}
