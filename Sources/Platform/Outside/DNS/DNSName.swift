internal import HomeRecords

/// Domain names as text: lower case, without the final dot. The root is the empty string.
public enum DNSName {
    /// `name` in lower case and without the final dot.
    public static func normalized(_ name: String) -> String {
        (name.hasSuffix(".") ? name.dropLast() : name[...]).lowercased()
    }

    /// The normalized `name`, with each Unicode label in its `xn--` form.
    static func ascii(_ name: String) -> String { Punycode.host(normalized(name)) }

    /// `name` and its ancestors, longest first, down to two labels: the zones that it can be in.
    static func candidateZones(of name: String) -> [String] {
        let labels = name.split(separator: ".")
        return labels.indices.dropLast().map { labels[$0...].joined(separator: ".") }
            .filter { !$0.hasPrefix("*") }
    }

    /// Throws `refused` unless the normalized `name` consists of letters, digits, `-` and `_`, after an optional `*.`.
    static func validate(_ name: String) throws(DNSProviderError) {
        let labels = name.utf8.dropFirst(name.hasPrefix("*.") ? 2 : 0)
            .split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard name.utf8.count <= 253, labels.allSatisfy({ (1...63).contains($0.count) && $0.allSatisfy(isHostByte) })
        else { throw .refused("\"\(RemoteText.sanitized(name))\" isn't a valid name") }
    }

    static func isHostByte(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "a"..."z", "0"..."9", "-", "_": true
        default: false
        }
    }
}
