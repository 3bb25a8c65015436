/// A part of the site that needs a name and a password, as the node's settings say.
public struct PrivateArea: Hashable, Sendable {
    /// The hash of each user's password, by name.
    let users: [String: PasswordHash]
    /// As the settings have it.
    let path: String
    /// The names on the way to it; none for the whole site.
    private let components: [String]

    /// What is at `path`, decoded, and everything below it; `/` is the whole site.
    public init(path: String, users: [String: PasswordHash]) {
        (self.path, self.users, components) = (path, users, Self.components(of: path))
    }

    /// How far down it is: of two areas, the deeper one is the narrower.
    var depth: Int { components.count }

    /// Whether a path with these names belongs to it, be it an address or a file: `/team` has `/team.html`, for that is shown there.
    func covers(_ path: [String]) -> Bool {
        guard let last = components.last else { return true }
        guard path.count >= components.count, path.prefix(components.count - 1).elementsEqual(components.dropLast())
        else {
            return false
        }
        let name = path[components.count - 1]
        return name == last || path.count == components.count && Self.aliases(of: name).contains(last)
    }

    /// The names in a path, without the difference of capital and small letters: a slip there must not leave a page open. Strings are
    /// equal in all spellings that Unicode has for them.
    static func components(of path: String) -> [String] {
        path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self).lowercased() }
    }

    /// What a file is called at its other addresses: `a.html.gz` has the content of `a.html`, and that is shown at `a`.
    private static func aliases(of name: String) -> [String] {
        let plain = [".gz", ".br", ".zst"].first(where: name.hasSuffix).map { String(name.dropLast($0.count)) }
        let page = plain ?? name
        let short = [".html", ".htm"].first(where: page.hasSuffix).map { String(page.dropLast($0.count)) }
        return [plain, short].compactMap { $0 }
    }
}
