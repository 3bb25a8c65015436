/// A `_redirects` or `_headers` with a generated section for the rules of `netlify.toml`.
///
/// All markers are comments, so every version can serve the file. The section comes last, which is Netlify's order.
public struct MergedRuleFile: Equatable, Sendable {
    /// The site's own content.
    public var own: [UInt8]
    /// The generated lines.
    public var section: [String] = []
    /// Whether the section is commented out until the owner accepts it.
    public var isOffered = false

    private static let begin = "# BEGIN netlify.toml. Publishing that file replaces this section."
    private static let end = "# END netlify.toml"
    private static let offerPrefix = "# offered: "
    private static let originPrefix = "# netlify.toml, line "

    /// Splits a file's content.
    public init(_ content: [UInt8]) {
        let lines = content.split(separator: 0x0A, maxSplits: 2 * RuleFile.maxLines, omittingEmptySubsequences: false)
        guard let last = lines.lastIndex(where: { $0.starts(with: Self.end.utf8) }),
            let first = lines[..<last].lastIndex(where: { $0.starts(with: Self.begin.utf8) })
        else {
            own = content
            return
        }
        own = Array((lines[..<first] + lines[(last + 1)...].drop(while: \.isEmpty)).joined(separator: [0x0A]))
        let texts = lines[(first + 1)..<last].map { String(decoding: $0, as: UTF8.self) }
        isOffered = !texts.isEmpty && texts.allSatisfy { $0.hasPrefix(Self.offerPrefix) }
        section = isOffered ? texts.map { String($0.trimmingPrefix(Self.offerPrefix)) } : texts
    }

    /// The file's content.
    public var content: [UInt8] {
        guard !section.isEmpty else { return own }
        let lines = [Self.begin] + section.map { isOffered ? Self.offerPrefix + $0 : $0 } + [Self.end, ""]
        return own + Array(((own.isEmpty ? "" : "\n") + lines.joined(separator: "\n")).utf8)
    }

    /// Returns the comment that attributes the following lines to a line of `netlify.toml`.
    public static func origin(line: Int) -> String { originPrefix + String(line) }

    /// Returns the problem with its place in `netlify.toml`, if it is in a generated line of `content`.
    public static func attribute(_ problem: RuleProblem, in content: [UInt8]) -> RuleProblem {
        let marker = content.split(separator: 0x0A, maxSplits: problem.line, omittingEmptySubsequences: false)
            .prefix(problem.line).last { $0.starts(with: originPrefix.utf8) || $0.starts(with: end.utf8) }
        guard let marker, let line = Int(String(decoding: marker.dropFirst(originPrefix.count), as: UTF8.self)) else {
            return problem
        }
        let reason = [301, 302, 303, 307, 308].reduce(problem.reason) {
            $0.replacing("Write \($1)!", with: "Add force = true")
        }
        return RuleProblem(file: "netlify.toml", line: line, reason: reason)
    }
}
