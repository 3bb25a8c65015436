internal import Settings

/// Splits a hook's output into log lines, limited in length and number and free of terminal control characters.
struct HookOutputBuffer: Sendable {
    private var partialLine: [UInt8] = []
    private var isTruncated = false
    private var lineCount = 0
    /// The number of lines dropped beyond `maxLines`.
    private(set) var droppedLineCount = 0

    /// The maximum line length in bytes; the rest is truncated.
    static let maxLineLength = 500
    /// The maximum number of lines logged per run.
    static let maxLines = 50

    /// Appends output and returns the lines that are now complete.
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

    /// Returns the last line if it has no trailing newline.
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
