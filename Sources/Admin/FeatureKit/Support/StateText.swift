internal import Settings

/// Text for a job's state, which must fit into a record.
package enum StateText {
    /// The max size of a problem or a warning, in bytes.
    private static let maxSize = 600

    /// Escapes a text, which may quote other nodes, apps and providers, and limits its size.
    package static func shorten(_ text: String) -> String {
        let escaped = TerminalText.escape(text)
        guard escaped.utf8.count > maxSize else { return escaped }
        return String(decoding: escaped.utf8.prefix(maxSize), as: UTF8.self) + "…"
    }
}
