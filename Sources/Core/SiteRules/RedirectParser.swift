internal import Wire

/// Parses `_redirects` in Netlify's format: `source parameters… target status conditions…`.
struct RedirectParser {
    private var file: RuleFile
    private(set) var rules: [RedirectRule] = []
    var problems: [RuleProblem] { file.problems }

    /// A user-facing reason why a line is not a valid rule.
    private struct ParseError: Error {
        let reason: String
        init(_ reason: String) { self.reason = reason }
    }

    init(_ content: [UInt8]) {
        file = RuleFile(content, of: "_redirects")
        for line in file.lines {
            do throws(ParseError) {
                rules.append(try Self.parseRule(line))
            } catch {
                file.reject(line.number, error.reason, discarding: [])
            }
        }
    }

    private static func parseRule(_ line: RuleFile.Line) throws(ParseError) -> RedirectRule {
        if let character = RuleFile.invisibleCharacter(in: line.text) {
            throw ParseError(
                "There is an invisible character (\(character)) in the line. Delete the line and type it again.")
        }
        let allFields = line.text.split { $0 == " " || $0 == "\t" }
        var fields = allFields.prefix { $0.first != "#" }
        guard let source = fields.popFirst() else { throw ParseError("There is no path.") }
        if let questionMark = source.firstIndex(of: "?") {
            let parameters = source[source.index(after: questionMark)...].replacing("&", with: " ")
            throw ParseError(
                "Write parameters behind the path, with a space: \(source[..<questionMark]) \(parameters) /new-page")
        }
        let (sourceOrigin, path) = try self.parseSource(source)
        let pattern = PathPattern(path)
        guard pattern.wildcardCount <= 1, pattern.wildcardCount == 0 || pattern.endsInWildcard else {
            throw ParseError("A path can only have one *, and only at its end.")
        }
        var parameters: [RedirectRule.Parameter] = []
        while let field = fields.first, !isTarget(field), let parameter = parseParameter(field) {
            parameters.append(parameter)
            fields.removeFirst()
        }
        guard let targetField = fields.popFirst() else {
            throw ParseError("There is no target. A rule is one line: /old-page /new-page")
        }
        guard isTarget(targetField) else {
            throw ParseError(
                "\(targetField) isn't a valid target: it must start with / or https://. A path can't have spaces: write %20."
            )
        }
        var rule = RedirectRule(
            line: line.number, sourceOrigin: sourceOrigin, source: pattern, parameters: parameters,
            target: RedirectRule.Target(path: Template("", placeholderNames: [])))
        if let status = fields.first, !status.contains("=") {
            (rule.status, rule.isForced) = try self.parseStatus(status)
            fields.removeFirst()
        }
        for condition in fields { try addCondition(condition, to: &rule) }
        if targetField.hasPrefix("//") {
            throw ParseError("Write https: before \(targetField) to lead to another site, or remove a slash.")
        }
        var names = pattern.captureNames
        for parameter in parameters { if case .placeholder(let name) = parameter.value { names.insert(name) } }
        rule.target = parseTarget(targetField, names: names)
        if RedirectRule.rewriteStatuses.contains(rule.status), rule.target.origin != nil {
            guard let url = AbsoluteURL(targetField), url.host == sourceOrigin?.host else {
                return try makeProxyRule(targetField, rule)
            }
            rule.target.origin = nil
        }
        return rule
    }

    /// Turns a rewrite to another host into a proxy rule, after validating the target.
    private static func makeProxyRule(_ targetField: Substring, _ rule: RedirectRule) throws(ParseError) -> RedirectRule
    {
        guard rule.status == 200 else {
            throw ParseError(
                "A page for \(rule.status) must be one of this site. To send visitors to another one, use 302 instead of \(rule.status)."
            )
        }
        guard let url = AbsoluteURL(targetField), let origin = WebOrigin(url.origin),
            rule.target.origin?.isLiteral == true
        else {
            throw ParseError(
                "The host must be written out, such as https://api.example.org: visitors must not choose it.")
        }
        guard origin.host != "localhost", IPAddress(origin.host)?.isHostOrLinkLocal != true else {
            throw ParseError("A rule can't lead to a program on the Pi itself. Use [[app]] in its settings for that.")
        }
        var rule = rule
        rule.proxyOrigin = origin
        return rule
    }

    private static func parseSource(_ field: Substring) throws(ParseError) -> (AbsoluteURL?, String) {
        if field.first == "/" { return (nil, canonical(field)) }
        guard let url = AbsoluteURL(field) else {
            throw ParseError("The path must start with /: /old-page /new-page")
        }
        return (url, canonical(url.remainder[...]))
    }

    /// The canonical form of a source path, without a trailing slash.
    private static func canonical(_ path: Substring) -> String {
        let path = RulePath.canonical(path.utf8)
        return path.hasSuffix("*") ? path : String(decoding: RulePath.withoutTrailingSlash(path.utf8), as: UTF8.self)
    }

    private static func isTarget(_ field: Substring) -> Bool { field.first == "/" || AbsoluteURL(field) != nil }

    /// Parses `name=value` or `name=:placeholder`; nil for anything else.
    private static func parseParameter(_ field: Substring) -> RedirectRule.Parameter? {
        guard let equals = field.firstIndex(of: "="), equals > field.startIndex else { return nil }
        let value = field[field.index(after: equals)...]
        let name = RulePath.segment(fromQueryValue: field[..<equals])
        if value.first == ":", value.count > 1 {
            return RedirectRule.Parameter(name: name, value: .placeholder(String(value.dropFirst())))
        }
        return RedirectRule.Parameter(name: name, value: .literal(RulePath.segment(fromQueryValue: value)))
    }

    private static func parseStatus(_ field: Substring) throws(ParseError) -> (UInt16, isForced: Bool) {
        let digits = field.last == "!" ? field.dropLast() : field
        guard let status = UInt16(digits),
            RedirectRule.redirectStatuses.union(RedirectRule.rewriteStatuses).contains(status)
        else {
            throw ParseError(
                "\(field) isn't a supported status. Use 301, 302, 303, 307 or 308, or 200, 404, 410 or 451.")
        }
        return (status, digits.count < field.count)
    }

    private static func addCondition(_ condition: Substring, to rule: inout RedirectRule) throws(ParseError) {
        let parts = condition.split(separator: "=", maxSplits: 1)
        guard parts.count == 2 else { throw ParseError("\(condition) has no meaning here.") }
        guard parts[0].lowercased() == "language" else {
            throw ParseError(
                "Bramble can't tell visitors apart by \(parts[0]), so this rule is left out. The only condition that works is Language."
            )
        }
        rule.languages += parts[1].split(separator: ",").map { $0.lowercased() }
    }

    /// Splits a target into origin, path, query and fragment. `names` are the placeholders that the source captures.
    private static func parseTarget(_ field: Substring, names: Set<String>) -> RedirectRule.Target {
        let url = AbsoluteURL(field)
        var rest = url.map { $0.remainder[...] } ?? field
        var target = RedirectRule.Target(path: Template("", placeholderNames: []))
        target.origin = url.map { Template($0.origin, placeholderNames: names) }
        if let hash = rest.firstIndex(of: "#") {
            target.fragment = Template(headerSafe(rest[hash...]), placeholderNames: names)
            rest = rest[..<hash]
        }
        if let questionMark = rest.firstIndex(of: "?") {
            target.query = Template(headerSafe(rest[rest.index(after: questionMark)...]), placeholderNames: names)
            rest = rest[..<questionMark]
        }
        target.path = Template(headerSafe(rest), placeholderNames: names)
        return target
    }

    /// Percent-encodes backslashes and all bytes other than visible ASCII, so that the text is safe in a header field.
    private static func headerSafe(_ text: Substring) -> String {
        String(
            decoding: text.utf8.flatMap {
                $0 > 0x20 && $0 < 0x7F && $0 != UInt8(ascii: "\\") ? [$0] : RulePath.escape($0)
            },
            as: UTF8.self)
    }
}
