/// The name of a container image in a registry, completed as Docker does: `node` is `docker.io/library/node:latest`.
public struct ImageReference: Hashable, Sendable, CustomStringConvertible {
    /// The registry's host, with its port if it has one.
    public let registry: String
    /// The path in the registry.
    public let repository: String
    /// `:TAG` or `@sha256:…`.
    public let version: String

    /// The name that Docker Hub has in references.
    public static let dockerHub = "docker.io"
    /// The maximum length of a reference, in bytes.
    public static let maxLength = 255

    /// Parses a reference; nil if it isn't valid. A digest wins over a tag.
    public init?(_ text: String) {
        let halves = text.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
        var path = halves[0].split(separator: "/", omittingEmptySubsequences: false)
        let hasRegistry = path.count > 1 && (path[0].contains { ".:".contains($0) } || path[0] == "localhost")
        guard let registry = hasRegistry ? Self.registry(String(path.removeFirst())) : Self.dockerHub else {
            return nil
        }
        let last = path.removeLast().split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        path = (registry == Self.dockerHub && path.isEmpty ? ["library"] : path) + [last[0]]
        let tag = last.count > 1 ? last[1] : "latest"
        guard text.utf8.count <= Self.maxLength, path.allSatisfy({ Self.isWord($0, "._-") }), tag.count <= 128,
            tag.allSatisfy(\.isASCII), Self.isWord("a" + tag.lowercased() + "a", "._-"),
            tag.first.map({ !".-".contains($0) }) == true
        else { return nil }
        if halves.count > 1 {
            let digest = halves[1].trimmingPrefix("sha256:")
            guard halves[1].count == 71, digest.count == 64, digest.allSatisfy("0123456789abcdef".contains) else {
                return nil
            }
        }
        (self.registry, repository) = (registry, path.joined(separator: "/"))
        version = halves.count > 1 ? "@\(halves[1])" : ":\(tag)"
    }

    /// Returns the name that a registry's `HOST[:PORT]` has in references; nil if it isn't valid.
    public static func registry(_ server: String) -> String? {
        let name = server.lowercased()
        let parts = name.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        guard isWord(parts[0], ".-"), parts.count == 1 || isWord(parts[1], "") && UInt16(parts[1]) != nil else {
            return nil
        }
        return ["index.docker.io", "registry-1.docker.io", "hub.docker.com"].contains(name) ? dockerHub : name
    }

    /// The complete reference.
    public var description: String { "\(registry)/\(repository)\(version)" }

    /// Whether the text has only lowercase letters and digits, with `separators` between them.
    private static func isWord(_ text: some StringProtocol, _ separators: String) -> Bool {
        func isPlain(_ byte: UInt8?) -> Bool {
            byte.map { (0x30...0x39).contains($0) || (0x61...0x7A).contains($0) } == true
        }
        let bytes = Array(text.utf8)
        return isPlain(bytes.first) && isPlain(bytes.last)
            && bytes.allSatisfy { isPlain($0) || separators.utf8.contains($0) }
    }
}
