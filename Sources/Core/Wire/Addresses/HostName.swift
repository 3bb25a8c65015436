/// A validated, lowercase DNS host name, such as `www.example.org`.
public struct HostName: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The name, without a trailing dot.
    public let description: String

    /// The maximum length in bytes (RFC 1035 §2.3.4).
    public static let maxLength = 253

    /// Parses a host name; nil for anything else, including an IP address.
    public init?(_ text: some StringProtocol) {
        var name = text.lowercased()
        if name.hasSuffix(".") { name.removeLast() }
        let labels = name.split(separator: ".", omittingEmptySubsequences: false)
        guard name.utf8.count <= Self.maxLength, labels.allSatisfy(Self.isValidLabel),
            labels.last?.utf8.contains(where: { (97...122).contains($0) }) == true
        else { return nil }
        description = name
    }

    /// Whether a label has 1 to 63 lowercase letters, digits and hyphens, with no hyphen at either end.
    private static func isValidLabel(_ label: Substring) -> Bool {
        (1...63).contains(label.utf8.count) && label.utf8.first != 45 && label.utf8.last != 45
            && label.utf8.allSatisfy { (97...122).contains($0) || (48...57).contains($0) || $0 == 45 }
    }

    /// Orders names lexicographically.
    public static func < (left: HostName, right: HostName) -> Bool { left.description < right.description }
}
