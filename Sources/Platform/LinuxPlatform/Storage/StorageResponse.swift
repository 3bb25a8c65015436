/// Splits a response of the storage helper into its payload and the status block at its end.
///
/// The helper streams the output of programs, so it knows neither the length nor the result in advance. The last
/// `statusSize` bytes are `status ok [NOTE]` or `status KIND REASON`, padded with spaces.
public struct StorageResponse: Sendable {
    /// The size of the status block, in bytes.
    public static let statusSize = 512

    private var tail: [UInt8] = []

    /// Creates a parser for one response.
    public init() {}

    /// Adds received bytes, and returns those that are now known to be payload.
    public mutating func append(_ bytes: ArraySlice<UInt8>) -> [UInt8] {
        var payload = tail + bytes
        tail = Array(payload.suffix(Self.statusSize))
        payload.removeLast(tail.count)
        return payload
    }

    /// Parses the status block at end of file, and returns the note of a success.
    public func finish() throws(StorageError) -> String {
        let text = String(decoding: tail.map { (0x20...0x7E).contains($0) ? $0 : 0x20 }, as: UTF8.self)
        let words = text.split(separator: " ")
        guard tail.count == Self.statusSize, text.hasPrefix("status "), words.count >= 2 else {
            throw StorageError(.failed, "Bramble's storage helper has ended before it was done")
        }
        let rest = words.dropFirst(2).joined(separator: " ")
        guard words[1] == "ok" else { throw StorageError(.init(rawValue: String(words[1])) ?? .failed, rest) }
        return rest
    }
}
