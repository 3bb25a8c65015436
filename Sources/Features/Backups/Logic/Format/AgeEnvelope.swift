/// Watches the encrypted bytes on their way to `age`: it limits the header, and explains why `age` has failed.
public struct AgeEnvelope {
    /// The header so far; nil after its end.
    private var header: [UInt8]? = []
    private var payloadBytes: UInt64 = 0

    private static let magic = Array("age-encryption.org/v1\n".utf8)
    private static let macPrefix = Array("--- ".utf8)
    /// `age` keeps the whole header in memory. With one recipient, it has 168 bytes.
    private static let maxHeaderBytes = 16 << 10
    private static let (nonceBytes, chunkBytes, tagBytes): (UInt64, UInt64, UInt64) = (16, 64 << 10, 16)

    /// Creates an envelope at the start of a file.
    public init() {}

    /// Whether a file that starts with these bytes is encrypted with `age`.
    public static func isEncrypted(_ start: some Sequence<UInt8>) -> Bool { start.starts(with: magic) }

    /// Takes the next encrypted bytes. Throws if they aren't from `age`.
    public mutating func check(_ bytes: ArraySlice<UInt8>) throws(BackupError) {
        guard var text = header else {
            payloadBytes += UInt64(bytes.count)
            return
        }
        let earlierCount = text.count
        text += bytes.prefix(Self.maxHeaderBytes - text.count)
        guard text.starts(with: Self.magic) || Self.magic.starts(with: text) else { throw .notABackup }
        let lines = text.split(separator: 0x0A, omittingEmptySubsequences: false).dropLast()
        if let last = lines.first(where: { $0.starts(with: Self.macPrefix) }) {
            (header, payloadBytes) = (nil, UInt64(earlierCount + bytes.count - last.endIndex - 1))
            return
        }
        guard text.count < Self.maxHeaderBytes else { throw .damaged("its header has no end") }
        header = text
    }

    /// Returns the error for a run of `age` that printed `message` and failed after `plainBytes` of output.
    public func failure(message: String, plainBytes: UInt64, isAtEnd: Bool) -> BackupError {
        if let header { return header.isEmpty ? .notABackup : .truncated }
        if message.contains("no identity matched") { return .wrongKey }
        // A file that is cut off fails in its last chunk.
        let chunk = Self.chunkBytes + Self.tagBytes
        let isInLastChunk = payloadBytes <= Self.nonceBytes + (plainBytes / Self.chunkBytes + 1) * chunk
        return isAtEnd && isInLastChunk ? .truncated : .damaged("some of its bytes have changed")
    }
}
