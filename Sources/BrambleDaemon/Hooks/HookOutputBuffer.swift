internal import Settings

/// Makes lines for the log out of what a hook prints: bounded in length and number, and with nothing that a terminal
/// obeys.
struct HookOutputBuffer: Sendable {
    private var partialLine: [UInt8] = []
    private var isTruncated = false
    private var lineCount = 0
    /// How many lines were left out.
    private(set) var droppedLineCount = 0

    /// The longest line that is shown (bytes); what goes beyond is cut off.
    static let maxLineLength = 500
    /// How many lines of one run are shown.
    static let maxLines = 50

    /// The lines that are whole now.
    mutating func append(_ bytes: [UInt8]) -> [String] {
        var lines: [String] = []
        for byte in bytes {
            if byte == UInt8(ascii: "\n") {
                if let line = endLine() { lines.append(line) }
            } else if partialLine.count < Self.maxLineLength {
                partialLine.append(byte)
            } else {
                isTruncated = true
            }
        }
        return lines
    }

    /// What is left at the end without a line end.
    mutating func finish() -> [String] { partialLine.isEmpty ? [] : endLine().map { [$0] } ?? [] }

    private mutating func endLine() -> String? {
        defer {
            partialLine = []
            isTruncated = false
        }
        guard lineCount < Self.maxLines else {
            droppedLineCount += 1
            return nil
        }
        lineCount += 1
        return TerminalText.escape(String(decoding: partialLine, as: UTF8.self)) + (isTruncated ? "…" : "")
    }
}
