/// The address of a git repository: an `https`, `http`, `ssh` or `git` URL, or `user@host:path`.
///
/// Other transports, passwords, and anything that a program could read as an option are refused. The script
/// `fetch-source` applies the same rules to the addresses that it finds in a repository.
public struct GitAddress: Hashable, Sendable, CustomStringConvertible {
    /// The maximum length of an address in bytes.
    public static let maxLength = 500

    /// The address as it was written.
    public let description: String
    /// Whether the transport is SSH, which needs a deploy key.
    public let isSSH: Bool
    /// The host in lower case, without a port. An IPv6 address has its brackets.
    public let host: String
    private let path: String

    /// Parses an address; nil if it isn't allowed.
    public init?(_ text: String) {
        guard text.utf8.count <= Self.maxLength, text.utf8.allSatisfy({ (0x21..<0x7F).contains($0) }) else {
            return nil
        }
        let scheme = ["https://", "http://", "ssh://", "git://"].first { text.hasPrefix($0) }
        var rest = text.dropFirst(scheme?.count ?? 0)
        let user = rest.prefix { Self.isAllowed($0, or: "._+-") }
        if rest.dropFirst(user.count).first == "@" {
            guard let first = user.first, Self.isAllowed(first, or: "_") else { return nil }
            rest = rest.dropFirst(user.count + 1)
        } else if scheme == nil {
            return nil
        }
        guard let host = Self.host(atStartOf: rest) else { return nil }
        rest = rest.dropFirst(host.count)
        if scheme != nil, rest.first == ":" {
            let digits = rest.dropFirst().prefix(while: \.isNumber)
            guard digits.first != "0", UInt16(digits) != nil else { return nil }
            rest = rest.dropFirst(digits.count + 1)
        }
        guard rest.popFirst() == (scheme == nil ? ":" : "/"), !rest.isEmpty, rest.first != "-",
            rest.allSatisfy({ Self.isAllowed($0, or: "._~%+@,=/-") })
        else { return nil }
        description = text
        isSSH = scheme == nil || scheme == "ssh://"
        self.host = host.lowercased()
        path = String(rest)
    }

    /// The host and the path, which are the same for all addresses of one repository: `github.com/you/blog`.
    public var identity: String {
        let name = path.lowercased().split(separator: "/").joined(separator: "/")
        return "\(host)/\(name.dropLast(name.hasSuffix(".git") ? 4 : 0))"
    }

    /// Whether `known_hosts` uses `name` for this host, with any port.
    public func hasKnownHostsName(_ name: String) -> Bool {
        let bare = host.filter { $0 != "[" && $0 != "]" }
        return name == bare || name.hasPrefix("[\(bare)]:") && UInt16(name.dropFirst(bare.count + 3)) != nil
    }

    private static func host(atStartOf text: Substring) -> Substring? {
        guard text.first == "[" else {
            let name = text.prefix { isAllowed($0, or: "._-") }
            return name.first.map { isAllowed($0, or: "") } == true ? name : nil
        }
        let count = text.dropFirst().prefix { $0.isHexDigit || $0 == ":" || $0 == "." }.count
        return count > 0 && text.dropFirst(count + 1).first == "]" ? text.prefix(count + 2) : nil
    }

    private static func isAllowed(_ character: Character, or punctuation: String) -> Bool {
        character.isLetter || character.isNumber || punctuation.contains(character)
    }
}
