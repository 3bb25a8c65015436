/// Removes indentation, and comments that start a line, from JavaScript or CSS. Line numbers stay the same.
///
/// It doesn't parse the code, so it requires that no string, template literal or other comment spans lines. It only
/// gets the embedded files, and `test_minified_files.py` checks with a parser that each of them keeps its meaning.
enum Minifier {
    /// Returns the text to serve for a file with this extension. Other types of files stay as they are.
    static func minify(_ text: [UInt8], fileExtension: Substring) -> [UInt8] {
        guard fileExtension == "js" || fileExtension == "css" else { return text }
        var isInComment = false
        let lines = text.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).map { line in
            let code = withoutBlockComment(line, isInComment: &isInComment)
            return fileExtension == "js" && code.starts(with: "//".utf8) ? [] : code
        }
        return Array(lines.joined(separator: [UInt8(ascii: "\n")]))
    }

    /// Drops the spaces and the block comment at the start of a line. The comment may have begun on an earlier one.
    private static func withoutBlockComment(_ line: ArraySlice<UInt8>, isInComment: inout Bool) -> ArraySlice<UInt8> {
        var rest = line.drop { $0 == UInt8(ascii: " ") }
        if !isInComment {
            guard rest.starts(with: "/*".utf8) else { return rest }
            rest = rest.dropFirst(2)
        }
        let end = rest.indices.first { rest[$0...].starts(with: "*/".utf8) }
        isInComment = end == nil
        return end.map { rest[($0 + 2)...].drop { $0 == UInt8(ascii: " ") } } ?? []
    }
}
