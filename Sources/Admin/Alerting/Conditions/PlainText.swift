/// Makes names and details safe for messages.
package enum PlainText {
    /// Returns untrusted text as one line of at most `maxLength` code points, without invisible characters.
    package static func line(_ text: String, maxLength: Int) -> String {
        let hidden: [Unicode.GeneralCategory] = [.control, .format, .lineSeparator, .paragraphSeparator]
        let scalars = text.unicodeScalars.prefix(maxLength).map {
            hidden.contains($0.properties.generalCategory) ? " " : $0
        }
        return String(String.UnicodeScalarView(scalars)) + (text.unicodeScalars.count > maxLength ? "..." : "")
    }
}
