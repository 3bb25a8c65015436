/// The rules of a site's `_headers`: all blocks that fit an address apply, in the order of the file.
public struct HeaderRules: Sendable {
    /// The lines that are not followed.
    public let problems: [RuleProblem]
    /// The first line that asks for a password and is not followed: whoever publishes it would open pages that should be closed.
    public let brokenPasswordRule: RuleProblem?
    private let blocks: [HeaderParser.Block]
    /// Whether any of them asks for a password.
    public let hasPasswords: Bool

    /// No rules.
    public init() { self.init([]) }

    /// Reads the file.
    public init(_ content: [UInt8]) {
        let parser = HeaderParser(content)
        (blocks, problems, brokenPasswordRule) = (parser.blocks, parser.problems, parser.brokenPasswordRule)
        hasPasswords = blocks.contains { $0.credentials != nil }
    }

    /// Whether a text asks for passwords, however it is written.
    public static func mentionsBasicAuth(_ text: [UInt8]) -> Bool { RuleFile.mentionsBasicAuth(text) }

    /// Whether there are none.
    public var isEmpty: Bool { blocks.isEmpty }
    /// Whether fields may depend on the address's host.
    public var dependsOnHost: Bool { blocks.contains { $0.host != nil } }

    /// What changes in the response to a request for `path`, which is in the spelling of ``RulePath``.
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

    /// What a visitor needs who asks for `address` and gets the file at `path`, both decoded; nil if it is open to all. Of several blocks,
    /// the narrowest counts. No other address, spelling or host opens what one of them protects.
    public func credentials(for requestPath: String, path: String?) -> Credentials? {
        guard hasPasswords else { return nil }
        let paths = ([requestPath] + (path.map(Self.aliases) ?? [])).map { Array($0) }
        let matching = blocks.filter { block in
            block.credentials != nil && paths.contains { block.decodedPath.covers($0) }
        }
        return matching.max { $0.path.specificity < $1.path.specificity }?.credentials.map(Credentials.init)
    }

    /// The passwords that protect none of these files, whose paths are decoded.
    public func unusedPasswordRules(in files: some Sequence<String>) -> [RuleProblem] {
        var unmatched = blocks.filter { $0.credentials != nil }
        for file in files where !unmatched.isEmpty {
            // Most files can be told by the beginning of their path.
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

    /// All addresses of the file with this path: `/a/index.html` is also `/a/` and `/a/index`. A compressed file beside it has the same
    /// content.
    private static func aliases(of path: String) -> [String] {
        if let suffix = [".gz", ".br", ".zst"].first(where: path.hasSuffix) {
            return [path] + aliases(of: String(path.dropLast(suffix.count)))
        }
        guard let suffix = [".html", ".htm"].first(where: path.hasSuffix) else { return [path] }
        let name = String(path.dropLast(suffix.count))
        return [path, name] + (name.hasSuffix("/index") ? [String(name.dropLast(5))] : [])
    }

    private static func match(_ block: HeaderParser.Block, _ path: [UInt8], _ host: String?) -> PathPattern.Captures? {
        var captures: PathPattern.Captures = [:]
        if let pattern = block.host {
            guard let found = pattern.match(Array((host ?? "").utf8), separator: UInt8(ascii: ".")) else { return nil }
            captures = found
        }
        if let plain = block.path.literalText {
            let isSame = RulePath.withoutTrailingSlash(plain.utf8) == RulePath.withoutTrailingSlash(path)
            return isSame ? captures : nil
        }
        return block.path.match(path).map { captures.merging($0) { $1 } }
    }
}
