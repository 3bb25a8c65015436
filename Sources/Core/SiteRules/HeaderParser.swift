internal import Wire

/// Parses `_headers` in the format of Cloudflare Pages and Netlify: a path, followed by its header fields.
struct HeaderParser {
    /// A path line and the header lines below it.
    struct Block: Hashable, Sendable {
        enum Change: Hashable, Sendable {
            case set(name: String, value: Template)
            case remove(String)
        }

        let line: Int
        let pathLine: String
        /// The pattern that the host must match; nil for all hosts.
        let host: PathPattern?
        let path: PathPattern
        /// The path pattern, percent-decoded and compared by `Character`, so that Unicode normalization doesn't matter.
        let decodedPath: WildcardPattern<Character>
        /// The literal prefix of all matching paths, without a trailing slash.
        var literalPrefix: String {
            guard case .literal(let text) = decodedPath.parts.first else { return "" }
            return String(text.last == "/" ? text.dropLast() : text[...])
        }
        var changes: [Change] = []
        /// The accepted `name:password` pairs; nil if the block requires no authentication.
        var credentials: [String]?
    }

    private var file: RuleFile
    private(set) var blocks: [Block] = []
    var problems: [RuleProblem] { file.problems }
    var brokenPasswordRule: RuleProblem? { file.brokenPasswordRule }

    init(_ content: [UInt8]) {
        file = RuleFile(content, of: "_headers")
        // Fields below a rejected path must not be added to the previous block.
        var (isInBlock, cause): (Bool, RuleProblem?) = (false, nil)
        for line in file.lines {
            if HeaderRules.isPathLine(line.text) {
                cause = startBlock(line)
                isInBlock = cause == nil
            } else if !line.text.contains(":"), line.text.first != "!", line.text.contains(where: { "/*".contains($0) })
            {
                cause = reject(line, "A path must start with /. The headers below this line are ignored.")
                isInBlock = false
            } else if isInBlock {
                parseField(line)
            } else {
                file.reject(
                    line.number, "There is no valid path above this line, so it isn't clear where it belongs.",
                    discarding: line.text.utf8, because: cause)
            }
        }
        blocks.removeAll { $0.changes.isEmpty && $0.credentials == nil }
    }

    @discardableResult
    /// Records a problem for a line, which is then ignored.
    private mutating func reject(_ line: RuleFile.Line, _ reason: String) -> RuleProblem {
        file.reject(line.number, reason, discarding: line.text.utf8)
    }

    /// Starts a block for a path line. Returns the problem if the path is invalid, and otherwise nil.
    private mutating func startBlock(_ line: RuleFile.Line) -> RuleProblem? {
        let url = AbsoluteURL(line.text)
        let path = PathPattern(RulePath.canonical((url?.remainder ?? line.text).utf8))
        if let reason = Self.validationError(for: line.text, url, path) { return reject(line, reason) }
        blocks.append(
            Block(
                line: line.number, pathLine: line.text, host: url.map { PathPattern($0.host) }, path: path,
                decodedPath: path.decoded))
        return nil
    }

    /// The user-facing reason why a path line is invalid; nil if it is valid.
    private static func validationError(for text: String, _ url: AbsoluteURL?, _ path: PathPattern) -> String? {
        if let character = RuleFile.invisibleCharacter(in: text) {
            return "There is an invisible character (\(character)) in the path. Delete the line and type it again."
        }
        if text.contains(where: { $0 == " " || $0 == "\t" }) { return "A path can't have spaces: write %20." }
        if url?.isSecure == false {
            return "A path with a host must start with https://. It also counts for http://."
        }
        // Matching a placeholder at every position of a long URL would be too slow.
        if path.hasPlaceholderAfterWildcard { return "There can't be a :name after a *." }
        return text.utf8.count > maxPathLength ? "The path is longer than \(maxPathLength) bytes." : nil
    }

    private static let maxPathLength = 2000

    /// Parses `Name: value`, or `! Name` to remove a header, and adds it to the last block.
    private mutating func parseField(_ line: RuleFile.Line) {
        let index = blocks.count - 1
        if line.text.first == "!" {
            let name = String(line.text.dropFirst().drop { $0 == " " || $0 == "\t" })
            guard HeaderField.isValidName(name) else {
                reject(line, "After the ! there must be the name of a header, and nothing else.")
                return
            }
            blocks[index].changes.append(.remove(name))
            return
        }
        guard let colon = line.text.firstIndex(of: ":") else {
            reject(line, "This is neither a path nor a header. A header looks like this: Name: value")
            return
        }
        let name = line.text[..<colon].trimmed
        let value = Self.trimmed(line.text[line.text.index(after: colon)...])
        guard HeaderField.isValidName(name) else {
            reject(line, name.isEmpty ? "The header has no name." : "\(name) can't be the name of a header.")
            return
        }
        if name.lowercased() == "basic-auth" { return parseCredentials(value, line) }
        let reason: String? =
            if RuleFile.mentionsBasicAuth(name.utf8) {
                "The header \(name) has no meaning. To ask for a password, write Basic-Auth: name:password"
            } else if value.isEmpty {
                "The header \(name) has no value."
            } else if name.lowercased() == "content-encoding", !["gzip", "br", "zstd"].contains(value.lowercased()) {
                "Content-Encoding must be gzip, br or zstd, so this line has no effect."
            } else if HeaderField.isReserved(name) {
                "The server sets the header \(name) itself, so this line has no effect."
            } else {
                nil
            }
        if let reason {
            reject(line, reason)
            return
        }
        let names = blocks[index].path.captureNames.union(blocks[index].host?.captureNames ?? [])
        blocks[index].changes.append(.set(name: name, value: Template(value, placeholderNames: names)))
    }

    private mutating func parseCredentials(_ value: String, _ line: RuleFile.Line) {
        let pairs = value.split { $0 == " " || $0 == "\t" }.map { pair in
            pair.prefix { $0 != ":" }.foldingBlanks + String(pair.drop { $0 != ":" })
        }
        let valid = pairs.filter { pair in
            let parts = pair.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
            // Reject quotes and separating commas, which would become part of the credentials and lock users out.
            return parts.count == 2 && !parts[0].isEmpty && !parts[1].isEmpty && !"\"'".contains(pair.first ?? " ")
                && pair.last != ","
        }
        if valid.isEmpty || valid.count < pairs.count, value != HeaderRules.closedValue {
            reject(
                line,
                "Basic-Auth needs a name and a password for each person, with only a space between two: Basic-Auth: name:password other:secret"
            )
        }
        // Fail closed: the author wanted these pages protected, so without a valid pair nobody gets access.
        blocks[blocks.count - 1].credentials = (blocks[blocks.count - 1].credentials ?? []) + valid
    }

    private static func trimmed(_ text: Substring) -> String {
        let isBlank: (Character) -> Bool = { $0 == " " || $0 == "\t" }
        return String(text.drop(while: isBlank).reversed().drop(while: isBlank).reversed())
    }
}
