/// One of several requests that together carry an upload, for proxies that limit the size of a request.
public struct UploadPart: Hashable, Sendable {
    /// The SHA-256 of the whole upload, in lower case.
    public let checksum: String
    /// The position of this part, from 1.
    public let number: Int
    /// The number of parts.
    public let count: Int

    /// The maximum number of parts. Each takes a file descriptor until the last one arrives.
    public static let maxCount = 100

    /// Removes `/parts/CHECKSUM/NUMBER/COUNT` from the end of a path; nil if it doesn't end like that.
    ///
    /// It is in the path because older versions ignore a query, and would take a part for the whole upload.
    public init?(removingFrom path: inout String) {
        let segments = path.split(separator: "/", omittingEmptySubsequences: false)
        let tail = Array(segments.suffix(4))
        guard segments.count > 4, tail[0] == "parts", tail[1].utf8.count == 64, let number = Int(tail[2]),
            let count = Int(tail[3]), 1 <= number, number <= count, count <= Self.maxCount
        else { return nil }
        (checksum, self.number, self.count) = (tail[1].lowercased(), number, count)
        path = segments.dropLast(4).joined(separator: "/")
    }
}
