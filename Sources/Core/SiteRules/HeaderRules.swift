/// The parsed rules of a site's `_headers`. All blocks that match a URL apply, in file order.
public struct HeaderRules: Sendable {
    /// The lines that are invalid and ignored.
    public let problems: [RuleProblem]
    /// The first problem that disables a Basic-Auth line. Publishing with it would expose pages that should be
    /// protected.
    public let brokenPasswordRule: RuleProblem?
    private let blocks: [HeaderParser.Block]
    /// Whether any block requires a password.
    public let hasPasswords: Bool

    /// The Basic-Auth value that admits nobody. Older nodes find no valid pair in it, and fail closed.
    public static let closedValue = "(closed)"

    /// Creates an empty rule set.
    public init() { self.init([]) }

    /// Parses the content of `_headers`.
    public init(_ content: [UInt8]) {
        let parser = HeaderParser(content)
        (blocks, problems, brokenPasswordRule) = (parser.blocks, parser.problems, parser.brokenPasswordRule)
        hasPasswords = blocks.contains { $0.credentials != nil }
    }

    /// Whether a text mentions Basic-Auth, in any spelling or encoding.
    public static func mentionsBasicAuth(_ text: [UInt8]) -> Bool { RuleFile.mentionsBasicAuth(text) }

    /// Whether a line starts a block.
    static func isPathLine(_ text: String) -> Bool { text.first == "/" || AbsoluteURL(text) != nil }

    /// The path line and a Basic-Auth line for each block that requires a password.
    public var passwordLines: [(path: String, field: String)] {
        blocks.compactMap { block in
            guard let pairs = block.credentials else { return nil }
            return (block.pathLine, "  Basic-Auth: \(pairs.isEmpty ? Self.closedValue : pairs.joined(separator: " "))")
        }
    }

    /// Whether there are no rules.
    public var isEmpty: Bool { blocks.isEmpty }
    /// Whether any block is restricted to a host.
    public var dependsOnHost: Bool { blocks.contains { $0.host != nil } }

    /// Returns the header changes for a request. `path` must be in the canonical form of ``RulePath``.
    public func changes(for path: String, host: String?) -> HeaderChanges {
        var changes = HeaderChanges()
        guard !blocks.isEmpty else { return changes }
        let bytes = Array(path.utf8)
        for block in blocks {
            guard let captures = Self.match(block, bytes, host) else { continue }
            var seen: Set<String> = []
            for change in block.changes {
                switch change {
                case .remove(let name):
                    changes.remove(name)
                    seen.remove(name.lowercased())
                case .set(let name, let value):
                    let isSameBlock = !seen.insert(name.lowercased()).inserted
                    changes.set(
                        HeaderChanges.Field(name: name, value: value.render(captures)), isSameBlock: isSameBlock)
                }
            }
        }
        return changes
    }

    /// Returns the credentials required for a request to `requestPath` that is served from the file at `path`; nil if
    /// it is public.
    ///
    /// Both paths are percent-decoded. The most specific block wins. A protected file stays protected under every
    /// alias, Unicode form and host.
    public func credentials(for requestPath: String, path: String?) -> Credentials? {
        guard hasPasswords else { return nil }
        let paths = ([requestPath] + (path.map(Self.aliases) ?? [])).map { Array($0) }
        let matching = blocks.filter { block in
            block.credentials != nil && paths.contains { block.decodedPath.covers($0) }
        }
        return matching.max { $0.path.specificity < $1.path.specificity }?.credentials.map(Credentials.init)
    }

    /// Reports the Basic-Auth blocks that match none of `files`, which are percent-decoded paths.
    public func unusedPasswordRules(in files: some Sequence<String>) -> [RuleProblem] {
        var unmatched = blocks.filter { $0.credentials != nil }
        for file in files where !unmatched.isEmpty {
            // The cheap prefix check rules out most files.
            let path = "/" + file
            unmatched.removeAll { block in
                path.hasPrefix(block.literalPrefix)
                    && Self.aliases(of: path).contains { block.decodedPath.covers(Array($0)) }
            }
        }
        return unmatched.map {
            RuleProblem(
                file: "_headers", line: $0.line,
                reason: "No file has an address that this password is for. Check it: capital and small letters differ.")
        }
    }

    /// Returns all request paths for a file: `/a/index.html` is also `/a/` and `/a/index`. A precompressed sidecar also
    /// gets the paths of its original, because it has the same content.
    private static func aliases(of path: String) -> [String] {
        if let suffix = [".gz", ".br", ".zst"].first(where: path.hasSuffix) {
            return [path] + aliases(of: String(path.dropLast(suffix.count)))
        }
        guard let suffix = [".html", ".htm"].first(where: path.hasSuffix) else { return [path] }
        let name = String(path.dropLast(suffix.count))
        return [path, name] + (name.hasSuffix("/index") ? [String(name.dropLast(5))] : [])
    }

    /// Returns the captures if the block's host and path patterns match; otherwise nil.
    private static func match(_ block: HeaderParser.Block, _ path: [UInt8], _ host: String?) -> PathPattern.Captures? {
        var captures: PathPattern.Captures = [:]
        if let pattern = block.host {
            let (name, dot) = (Array((host ?? "").utf8), UInt8(ascii: "."))
            var result: PathPattern.Captures? = pattern.match(name, separator: dot)
            if result == nil, name.last == dot { result = pattern.match(Array(name.dropLast()), separator: dot) }
            guard let found = result else { return nil }
            captures = found
        }
        if let literalPath = block.path.literalText {
            let isSame = RulePath.withoutTrailingSlash(literalPath.utf8) == RulePath.withoutTrailingSlash(path)
            return isSame ? captures : nil
        }
        return block.path.match(path).map { captures.merging($0) { $1 } }
    }
}
