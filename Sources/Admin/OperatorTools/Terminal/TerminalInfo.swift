internal import Glibc
internal import Settings

/// Text with a style that is applied if the terminal supports colours.
package struct StyledText: Hashable, Sendable {
    /// The text styles. The raw values are ANSI SGR codes.
    package enum Style: String, Sendable {
        case plain = ""
        case success = "32"
        case warning = "33"
        case error = "31"
        case bold = "1"
        case faint = "2"
    }

    package var text: String
    package var style: Style

    package init(_ text: String, _ style: Style = .plain) {
        self.text = TerminalText.escape(text)
        self.style = style
    }

    /// The width in columns.
    package var width: Int { text.count }

    /// The text shortened to at most `width` columns, with an ellipsis.
    package func truncated(to width: Int) -> StyledText {
        guard text.count > width else { return self }
        var result = self
        result.text = width > 0 ? text.prefix(width - 1) + "…" : ""
        return result
    }

    /// The text, wrapped in SGR escape sequences if `useColour` is set (ECMA-48 §8.3.117).
    package func rendered(useColour: Bool) -> String {
        useColour && style != .plain ? "\u{1B}[\(style.rawValue)m\(text)\u{1B}[0m" : text
    }
}

/// The size and colour support of an output.
public struct TerminalInfo: Hashable, Sendable {
    /// The maximum line length, in columns.
    public var width: Int
    /// The window's height in lines; nil if the output is not a terminal.
    public var height: Int?
    /// Whether to use colours.
    public var hasColour: Bool

    /// Creates a description of an output. The defaults are those for a pipe or file.
    public init(width: Int = 100, height: Int? = nil, hasColour: Bool = false) {
        self.width = width
        self.height = height
        self.hasColour = hasColour
    }

    /// Detects the size and colour support of the output at `descriptor`.
    ///
    /// Colours are used only on a terminal, and not if `NO_COLOR` is non-empty (no-color.org) or `TERM` is `dumb`.
    public static func detect(descriptor: Int32, environment: (String) -> String? = Self.environmentVariable)
        -> TerminalInfo
    {
        guard isatty(descriptor) == 1 else { return TerminalInfo() }
        var size = winsize()
        let hasSize = ioctl(descriptor, UInt(TIOCGWINSZ), &size) == 0 && size.ws_col > 0
        return TerminalInfo(
            width: hasSize ? max(40, Int(size.ws_col)) : 80, height: hasSize ? Int(size.ws_row) : 24,
            hasColour: wantsColour(environment))
    }

    /// Word-wraps `text` if `descriptor` is a terminal, and returns it unchanged otherwise.
    public static func wrap(_ text: String, for descriptor: Int32) -> String {
        guard isatty(descriptor) == 1 else { return text }
        let width = detect(descriptor: descriptor).width
        return text.split(separator: "\n", omittingEmptySubsequences: false).flatMap {
            LineWrap.lines(of: String($0), width: width, indent: 2)
        }.joined(separator: "\n")
    }

    /// Whether the environment variables allow colours.
    package static func wantsColour(_ environment: (String) -> String?) -> Bool {
        (environment("NO_COLOR") ?? "").isEmpty && environment("TERM") != "dumb"
    }

    /// The value of an environment variable.
    public static func environmentVariable(_ name: String) -> String? { getenv(name).map { String(cString: $0) } }
}
