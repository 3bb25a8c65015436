internal import Settings

extension String {
    /// The text with a capital at its start and a period at its end.
    package var asSentence: String { prefix(1).uppercased() + dropFirst() + (hasSuffix(".") ? "" : ".") }

    /// A peer's text, escaped for the terminal, and with one period at its end.
    package var escapedWithPeriod: String {
        TerminalText.escape(self) + (hasSuffix(".") || hasSuffix("?") || hasSuffix("…") ? "" : ".")
    }
}
