public import ControlAPI
internal import Settings

/// Renders the tokens for `bramble token list`.
public struct TokenTable: Sendable {
    private let tokens: [TokenStatus]
    private let terminal: TerminalInfo

    /// Creates a table of `tokens` that fits `terminal`.
    public init(_ tokens: [TokenStatus], terminal: TerminalInfo) { (self.tokens, self.terminal) = (tokens, terminal) }

    /// The rendered output. Every line ends with a newline.
    public var text: String {
        guard !tokens.isEmpty else {
            return "There are no tokens. To make one, run `bramble token new --name laptop`.\n"
        }
        var table = TextTable(header: ["token", "made", "scope"])
        for token in tokens {
            table.add([
                StyledText(TerminalText.escape(token.name)), StyledText(token.time.map(DateText.format) ?? "-"),
                StyledText(TerminalText.escape(token.scope ?? "sites")),
            ])
        }
        return table.lines(width: terminal.width, useColour: terminal.hasColour).map { $0 + "\n" }.joined()
    }
}
