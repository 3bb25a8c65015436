internal import Crypto

/// The metadata with which a mirror writes each object. It is the only record of what the mirror owns.
///
/// An object and its metadata appear in one step, so no crash or takeover can separate them. The mark names the prefix
/// and the key, so that it is void on a copy, and for a mirror in a parent folder. Its format is stored data.
struct MirrorMark: Hashable, Sendable {
    /// The header that carries the mark.
    static let header = "x-amz-meta-bramble"

    /// The hash of the prefix and the key.
    let owner: UInt64
    /// The hash of the content and the headers.
    let version: UInt64

    /// Creates the mark for a version of an object.
    init(prefix: String, key: String, version: UInt64) {
        (owner, self.version) = (Self.hash([prefix, key]), version)
    }

    /// Parses the header's value; nil if it isn't a mark.
    init?(_ text: String) {
        let parts = text.split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count == 3, let owner = UInt64(parts[1], radix: 16), let version = UInt64(parts[2], radix: 16)
        else { return nil }
        (self.owner, self.version) = (owner, version)
        guard self.text == text else { return nil }
    }

    /// The header's value.
    var text: String { "1-\(String(owner, radix: 16))-\(String(version, radix: 16))" }

    /// Returns the first 64 bits of the SHA-256 of the texts' bytes, each followed by a zero byte.
    static func hash(_ texts: [String]) -> UInt64 {
        var bytes: [UInt8] = []
        for text in texts {
            bytes += text.utf8
            bytes.append(0)
        }
        return SHA256.hash(data: bytes).prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }
}
