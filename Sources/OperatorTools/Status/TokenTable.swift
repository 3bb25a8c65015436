public import ControlAPI
internal import Settings

/// The list of tokens as people read it.
public struct TokenTable: Sendable {
    private let tokens: [TokenStatus]
    private let terminal: TerminalInfo

    /// A table for an output of this shape.
    public init(_ tokens: [TokenStatus], terminal: TerminalInfo) { (self.tokens, self.terminal) = (tokens, terminal) }

    /// The text, with a line end after each line.
    public var text: String {
        guard !tokens.isEmpty else {
            return "There are no tokens. To make one, run `bramble token new --name laptop`.\n"
        }
        var table = TextTable(header: ["token", "made"])
        for token in tokens {
            table.add([
                StyledText(TerminalText.escape(token.name)), StyledText(token.time.map(DateText.format) ?? "-"),
            ])
        }
        return table.lines(width: terminal.width, useColour: terminal.hasColour).map { $0 + "\n" }.joined()
    }
}
