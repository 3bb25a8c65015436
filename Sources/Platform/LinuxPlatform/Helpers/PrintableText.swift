/// Makes untrusted text, such as the output of a helper, safe to print.
package enum PrintableText {
    /// Returns `text` with control, format and line separator characters escaped.
    package static func escape(_ text: String) -> String {
        var escaped = ""
        for scalar in text.unicodeScalars {
            switch scalar.properties.generalCategory {
            case .control, .format, .lineSeparator, .paragraphSeparator:
                escaped += scalar == "\n" ? "\\n" : "\\u{\(String(scalar.value, radix: 16))}"
            default: escaped.unicodeScalars.append(scalar)
            }
        }
        return escaped
    }

    /// Like `escape`, but expands tabs, and cuts the text off after `maxLength` bytes.
    package static func line(_ text: String, maxLength: Int) -> String {
        let ellipsis = "…"
        // Escaping never shortens a text, so the rest would be cut off anyway.
        let start = text.unicodeScalars.prefix(maxLength + 1)
        let escaped = start.split(separator: "\t", omittingEmptySubsequences: false)
            .map { escape(String($0)) }.joined(separator: "    ")
        guard escaped.utf8.count > maxLength else { return escaped }
        var (kept, count) = ("", ellipsis.utf8.count)
        for scalar in escaped.unicodeScalars {
            count += UTF8.width(scalar)
            guard count <= maxLength else { break }
            kept.unicodeScalars.append(scalar)
        }
        return kept + ellipsis
    }
}
