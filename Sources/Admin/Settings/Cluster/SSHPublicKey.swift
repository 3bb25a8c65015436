internal import Wire
internal import Crypto
internal import FoundationEssentials

/// One valid line of `authorized_keys` (sshd(8)).
public struct SSHPublicKey: Hashable, Sendable {
    /// The key type, such as `ssh-ed25519`.
    public let type: String
    /// The first 100 characters of the comment, without control characters.
    public let comment: String
    /// Whether options such as `from="…"` precede the key. Such a line is never shared, because without its options it
    /// would allow more.
    public let hasOptions: Bool
    private let blob: Data

    /// The key types that current sshd accepts, which excludes DSA.
    private static let types = [
        "ssh-ed25519", "ssh-rsa", "ecdsa-sha2-nistp256", "ecdsa-sha2-nistp384", "ecdsa-sha2-nistp521",
        "sk-ssh-ed25519@openssh.com", "sk-ecdsa-sha2-nistp256@openssh.com",
    ]
    /// The largest key that sshd accepts, RSA with 16,384 bits, has half of this.
    private static let maxBlobSize = 4096

    /// Parses a line; nil unless it has a key type followed by a complete key of that type (RFC 4253 §6.6).
    public init?(line: String) {
        let words = Self.words(of: line.trimmed)
        guard let index = words.firstIndex(where: { Self.types.contains($0) }), index <= 1, index + 1 < words.count,
            let blob = Data(base64Encoded: words[index + 1]), blob.count <= Self.maxBlobSize,
            let fields = Self.fields(of: Array(blob)), fields.count > 1, fields[0] == Array(words[index].utf8)
        else { return nil }
        let printable = words[(index + 2)...].joined(separator: " ").unicodeScalars.filter {
            ![.control, .format, .lineSeparator, .paragraphSeparator].contains($0.properties.generalCategory)
        }
        comment = String(String.UnicodeScalarView(printable.prefix(100))).trimmed
        (type, hasOptions, self.blob) = (words[index], index == 1, blob)
    }

    /// The fingerprint, as `ssh-keygen -l` prints it.
    public var fingerprint: String {
        "SHA256:" + Data(SHA256.hash(data: blob)).base64EncodedString().filter { $0 != "=" }
    }

    /// The type and the key, without options or comment.
    public var bareLine: String { "\(type) \(blob.base64EncodedString())" }

    /// The type, the key and the comment.
    public var line: String { comment.isEmpty ? bareLine : "\(bareLine) \(comment)" }

    /// Splits a line at unquoted blanks. As in sshd's options, a backslash escapes a quote.
    private static func words(of line: String) -> [String] {
        var words = [""]
        var isQuoted = false
        var isEscaped = false
        for character in line {
            if character == "\"", !isEscaped { isQuoted.toggle() }
            isEscaped = character == "\\"
            if !isQuoted, character == " " || character == "\t" {
                if words.last != "" { words.append("") }
            } else {
                words[words.count - 1].append(character)
            }
        }
        return words
    }

    /// The length-prefixed fields of a key blob; nil if the last one is truncated.
    private static func fields(of bytes: [UInt8]) -> [[UInt8]]? {
        var fields: [[UInt8]] = []
        var rest = bytes[...]
        while !rest.isEmpty {
            guard rest.count >= 4 else { return nil }
            let length = rest.prefix(4).reduce(0) { $0 << 8 | Int($1) }
            rest = rest.dropFirst(4)
            guard length <= rest.count else { return nil }
            fields.append(Array(rest.prefix(length)))
            rest = rest.dropFirst(length)
        }
        return fields
    }
}
