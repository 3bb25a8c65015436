/// Escape sequences that redraw the full screen without flicker, by overwriting instead of clearing.
public struct ScreenFrame: Sendable {
    /// Switches to the alternate screen, which preserves the terminal's content, and hides the cursor (xterm, DECSET
    /// 1049).
    public static let enterAlternateScreen = "\u{1B}[?1049h\u{1B}[?25l"
    /// Restores the normal screen, the cursor and the text attributes.
    public static let leaveAlternateScreen = "\u{1B}[0m\u{1B}[?25h\u{1B}[?1049l"

    /// Renders one frame: moves the cursor home, overwrites each line, and erases everything below.
    ///
    /// Lines beyond `height` are cut off, and the last line says how many.
    public static func render(_ lines: [String], height: Int) -> String {
        var shown = lines
        if lines.count > height, height > 0 {
            shown = lines.prefix(height - 1) + ["… \(lines.count - height + 1) more lines"]
        }
        return "\u{1B}[H" + shown.map { $0 + "\u{1B}[K" }.joined(separator: "\r\n") + "\u{1B}[J"
    }
}
