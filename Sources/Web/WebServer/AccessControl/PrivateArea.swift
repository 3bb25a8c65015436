internal import Wire

/// A password-protected part of the site, configured in the node's settings.
public struct PrivateArea: Hashable, Sendable {
    /// The hash of each user's password, by name.
    let users: [String: PasswordHash]
    /// The path as written in the settings.
    let path: String
    /// The lowercased path components; empty for the whole site.
    private let components: [String]

    /// Creates an area for the decoded `path` and everything below it; `/` is the whole site.
    public init(path: String, users: [String: PasswordHash]) {
        let users = Dictionary(users.sorted { $0.key < $1.key }.map { ($0.key.foldingBlanks, $0.value) }) { first, _ in
            first
        }
        (self.path, self.users, components) = (path, users, Self.components(of: path))
    }

    /// The number of path components. Of two nested areas, the deeper one is more specific.
    var depth: Int { components.count }

    /// Whether the URL or file with these path components is in the area. `/team` also covers `/team.html`, which is
    /// served there.
    func covers(_ path: [String]) -> Bool {
        guard let last = components.last else { return true }
        guard path.count >= components.count, path.prefix(components.count - 1).elementsEqual(components.dropLast())
        else {
            return false
        }
        let name = path[components.count - 1]
        return name == last || path.count == components.count && Self.aliases(of: name).contains(last)
    }

    /// Whether the URL or file with this decoded path is in the area.
    public func covers(path: String) -> Bool { covers(Self.components(of: path)) }

    /// Whether the area covers `path` or lies below it.
    func overlaps(_ path: [String]) -> Bool { covers(path) || components.starts(with: path) }

    /// Splits a path into lowercased components, so that case and blanks can't leave a page unprotected. String
    /// comparison also covers Unicode normalization.
    static func components(of path: String) -> [String] {
        path.utf8.split(separator: UInt8(ascii: "/")).map {
            String(decoding: $0, as: UTF8.self).foldingBlanks.lowercased()
        }.filter { !$0.isEmpty }
    }

    /// The other names that serve a file's content: `a.html.gz` is also served as `a.html` and as `a`.
    private static func aliases(of name: String) -> [String] {
        let uncompressedName = [".gz", ".br", ".zst"].first(where: name.hasSuffix).map {
            String(name.dropLast($0.count))
        }
        let page = uncompressedName ?? name
        let nameWithoutExtension = [".html", ".htm"].first(where: page.hasSuffix).map {
            String(page.dropLast($0.count))
        }
        return [uncompressedName, nameWithoutExtension].compactMap { $0?.trimmed }
    }
}
