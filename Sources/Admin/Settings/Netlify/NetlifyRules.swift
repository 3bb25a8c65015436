public import SiteRules
internal import Wire

/// The rules of a `netlify.toml` as lines of `_redirects` and `_headers`.
///
/// Values are escaped so that each stays in its field. Validation is left to the parsers of those two files.
public struct NetlifyRules: Sendable {
    /// The lines for `_redirects`.
    public private(set) var redirects: [String] = []
    /// The lines for `_headers`.
    public private(set) var headers: [String] = []
    /// What those lines can't express.
    public private(set) var problems: [RuleProblem] = []
    /// The problem with a password whose pages are unknown, so that they can't be closed. It isn't in ``problems``.
    public private(set) var brokenPasswordRule: RuleProblem?
    /// Whether the file could be parsed.
    public private(set) var isReadable = true

    private typealias Table = [String: TOMLNode]
    private var line = 1
    private var translatedPasswords = 0

    /// Translates the file's content.
    public init(_ content: [UInt8]) {
        let lines = content.prefix(NetlifyFile.maxBytes).split(separator: 0x0A, omittingEmptySubsequences: false).map {
            $0.filter { $0 > 0x20 && $0 < 0x80 }
        }
        let passwordLine = lines.firstIndex { $0.first != UInt8(ascii: "#") && HeaderRules.mentionsBasicAuth($0) }
        let file: NetlifyFile
        do throws(NetlifyFile.Unreadable) { file = try NetlifyFile(content) } catch {
            (line, isReadable) = (error.line, false)
            report("The file can't be read, so none of it counts: \(error.reason).")
            closePasswordPaths(in: content)
            return
        }
        func tables(_ key: String, inProduction: Bool) -> [(line: Int, table: Table)] {
            guard let node = (inProduction ? file.production : file.document.root)[key] else { return [] }
            let header = "[[\(inProduction ? "context.production." : "")\(key)]]"
            let starts = lines.indices.filter { lines[$0].starts(with: header.utf8) }
            return (node.elements ?? [node]).enumerated().map {
                ($0 < starts.count ? starts[$0] + 1 : 1, $1.fields ?? [:])
            }
        }
        // The first redirect wins, and the last header.
        for rule in tables("redirects", inProduction: true) + tables("redirects", inProduction: false) {
            line = rule.line
            addRedirect(rule.table)
        }
        for rule in tables("headers", inProduction: false) + tables("headers", inProduction: true) {
            line = rule.line
            addHeaders(rule.table)
        }
        for rule in tables("header", inProduction: false) {
            line = rule.line
            closeLikelyPaths(of: rule.table)
        }
        for (key, reason) in Self.unsupported {
            guard let first = tables(key, inProduction: false).first else { continue }
            line = first.line
            report(reason)
        }
        var effective = file.document.root
        effective["context"] = .table(file.production)
        line = (passwordLine ?? 0) + 1
        if Self.countPasswords(.table(effective)) > translatedPasswords {
            reportUnplacedPassword()
        } else if Self.countPasswords(.table(file.document.root)) > translatedPasswords {
            report("Passwords for previews and branches have no effect. Drafts have a secret address instead.")
        }
    }

    private static let unsupported = [
        (
            "edge_functions",
            "Edge functions don't run here. If one asks for a password, its pages are open to everybody."
        ),
        ("redirect", "This has no effect. Write [[redirects]]."), ("header", "This has no effect. Write [[headers]]."),
    ]

    private mutating func report(_ reason: String) {
        problems.append(RuleProblem(file: NetlifyFile.name, line: line, reason: reason))
    }

    private mutating func reportUnplacedPassword() {
        let reason = "Each Basic-Auth must be text under [headers.values], below [[headers]] and for = \"/path/*\"."
        brokenPasswordRule = brokenPasswordRule ?? RuleProblem(file: NetlifyFile.name, line: line, reason: reason)
    }

    /// Closes whatever looks like a path in a malformed rule with a password.
    private mutating func closeLikelyPaths(of rule: Table) {
        let count = Self.countPasswords(.table(rule))
        guard count > 0 else { return }
        let candidates = rule.flatMap { key, value in Self.texts(value).filter { key == "for" || $0.first == "/" } }
        let paths = candidates.compactMap { path -> String? in
            guard path.first == "/" else { return Self.headerPath(path) }
            // The parser rejects a placeholder after a wildcard.
            return Self.headerPath(path)
                ?? Self.headerPath(path.split(separator: "/").map { $0.first == ":" ? "/*" : "/\($0)" }.joined())
        }
        if paths.isEmpty || paths.count < candidates.count { reportUnplacedPassword() }
        for path in paths.sorted() { close(path) }
        translatedPasswords += count
    }

    private mutating func close(_ path: String) {
        headers += [path, "  Basic-Auth: \(HeaderRules.closedValue)"]
        report(
            "The password for \(path) can't be used, so those pages are closed. Correct the file: "
                + "it needs [[headers]], for = \"/path/*\", and Basic-Auth = \"name:password other:secret\" under [headers.values]."
        )
    }

    /// Closes the path above each password of a file that isn't TOML.
    private mutating func closePasswordPaths(in content: [UInt8]) {
        var (path, isIgnored): (String?, Bool) = (nil, false)
        // Without its zero bytes, UTF-16 is readable enough.
        let lines = content.filter { $0 != 0 }.split(
            separator: 0x0A, maxSplits: 20_000, omittingEmptySubsequences: false)
        for (index, bytes) in lines.enumerated() {
            line = index + 1
            if bytes.contains(0x0A) {
                if HeaderRules.mentionsBasicAuth(Array(bytes)) { reportUnplacedPassword() }
                return
            }
            let text = String(decoding: bytes, as: UTF8.self).trimmed
            if text.hasPrefix("[") {
                if !text.contains("values") { path = nil }
                let name = text.prefix { $0 != "]" }
                isIgnored =
                    Self.otherSettings.contains { name.contains($0) }
                    || name.contains("context.") && !name.contains("production")
            } else if text.hasPrefix("for") {
                let value = text.dropFirst(3).drop { " \t=\"'“‘".contains($0) }
                let prefix = value.prefix { $0.isASCII && ($0.isLetter || $0.isNumber || "/-_.".contains($0)) }
                path = prefix.first == "/" ? "\(prefix)*" : nil
            }
            // A path such as /docs/basic-auth is no password.
            let words = text.split { " \t\"',".contains($0) }.map { $0.prefix { $0 != "/" } }.joined()
            guard !isIgnored, !text.hasPrefix("#"), HeaderRules.mentionsBasicAuth(Array(words.utf8)) else { continue }
            if let path { close(path) } else { reportUnplacedPassword() }
        }
    }

    private mutating func addRedirect(_ rule: Table) {
        guard let from = (rule["from"] ?? rule["origin"])?.text.flatMap(Self.address) else {
            return report("This redirect has no \"from\", so it is left out.")
        }
        var status = rule["status"].flatMap { Self.texts($0).first } ?? "301"
        var target = (rule["to"] ?? rule["destination"])?.text.flatMap(Self.address)
        if target == nil, status == "200", from.hasSuffix("/*") { target = String(from.dropLast()) + ":splat" }
        var conditions = Self.pairs(rule["conditions"])
        let isForced = rule["force"].map(Self.texts) == ["true"]
        let needsRole = conditions.contains { $0.lowercased().hasPrefix("role=") }
        // Dropping such a rule would open the pages that it guards.
        if isForced, needsRole ? status == "200" : conditions.isEmpty && ["401", "403"].contains(status) {
            report(
                "Bramble's rules have no roles, 401 or 403, so this one gives everybody \"404 Not Found\" at \(from). "
                    + "To let people in, replace it with Basic-Auth.")
            (target, status, conditions) = ("/404.html", "404", [])
        }
        guard let target else { return report("This redirect has no \"to\", so it is left out.") }
        guard Int(status) != nil else { return report("The status isn't a number, so this redirect is left out.") }
        if rule["headers"]?.fields?.isEmpty == false || rule["signed"] != nil {
            report("This rule works without its \"headers\" and \"signed\": Bramble doesn't send them.")
        }
        let query = Self.pairs(rule["query"] ?? rule["params"] ?? rule["parameters"])
        let fields: [[String]] = [[from], query, [target, isForced ? status + "!" : status], conditions]
        redirects += [MergedRuleFile.origin(line: line), fields.joined().joined(separator: " ")]
    }

    private mutating func addHeaders(_ rule: Table) {
        guard let path = rule["for"]?.text.flatMap(Self.headerPath) else {
            closeLikelyPaths(of: rule)
            return report("These headers need a valid path in \"for\". They are left out.")
        }
        let values = rule["values"]?.fields ?? [:]
        if values.isEmpty { report("These headers need [headers.values]. They are left out.") }
        var unusablePasswords = Self.countPasswords(.table(rule))
        translatedPasswords += unusablePasswords
        headers += [MergedRuleFile.origin(line: line), path]
        for (name, value) in values.sorted(by: { $0.key < $1.key }) {
            guard HeaderField.isValidName(name), name.first?.isLetter == true else {
                report("One of these headers has an invalid name, so it is left out.")
                continue
            }
            let texts = Self.texts(value).map { text in
                text.utf8.split { $0 <= 0x20 || $0 == 0x7F }.map { String(decoding: $0, as: UTF8.self) }.joined(
                    separator: " ")
            }
            // The parser joins repeated fields as each of them requires.
            let fields = (texts.isEmpty ? [""] : texts).map { "  \(name): \($0)" }
            if HeaderRules.mentionsBasicAuth(Array(name.utf8)) {
                guard HeaderRules(Array((["/"] + fields).joined(separator: "\n").utf8)).problems.isEmpty else {
                    continue
                }
                unusablePasswords -= 1
                if texts.contains(where: { $0.contains(":$") }) {
                    report("A password starts with $. Variables aren't filled in, so it counts exactly as written.")
                }
            }
            headers += fields
        }
        if unusablePasswords > 0 { close(path) }
    }

    private static let otherSettings = ["environment", "functions", "plugins", "command"]

    /// Counts the keys that look like Basic-Auth, apart from environment variables and the settings of other services.
    private static func countPasswords(_ node: TOMLNode) -> Int {
        var count = (node.elements ?? []).map(countPasswords).reduce(0, +)
        if node.text?.lowercased().contains("basic-auth:") == true { count += 1 }
        for (key, value) in node.fields ?? [:] where !otherSettings.contains(key) {
            count += HeaderRules.mentionsBasicAuth(Array(key.utf8)) ? 1 : countPasswords(value)
        }
        return count
    }

    private static func texts(_ node: TOMLNode) -> [String] {
        (node.elements ?? [node]).compactMap { $0.text ?? $0.displayText }
    }

    /// Returns a table as `name=value,value` fields.
    private static func pairs(_ node: TOMLNode?) -> [String] {
        (node?.fields ?? [:]).filter { !texts($0.value).isEmpty }.map {
            escape($0.key, also: "#/=") + "=" + escape(texts($0.value).joined(separator: ","))
        }.sorted()
    }

    /// Returns a path or URL as one field; nil if it is empty. People often omit the first slash, as in `*.css`.
    private static func address(_ text: String) -> String? {
        let field = escape(text.trimmed)
        guard let first = field.first else { return nil }
        let hasScheme = first.isLetter && field.drop(while: \.isLetter).first == ":"
        return first == "/" || hasScheme ? field : "/" + field
    }

    /// Returns the path line for a value of `for`; nil if the parser would reject it. `https://` covers both schemes.
    private static func headerPath(_ text: String) -> String? {
        address(text.hasPrefix("http://") ? "https\(text.dropFirst(4))" : text).flatMap {
            HeaderRules(Array($0.utf8)).problems.isEmpty ? $0 : nil
        }
    }

    private static func escape(_ text: String, also reserved: String = "") -> String {
        let bytes = text.utf8.flatMap { (byte: UInt8) -> [UInt8] in
            byte <= 0x20 || byte >= 0x7F || reserved.utf8.contains(byte) ? RulePath.escape(byte) : [byte]
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
