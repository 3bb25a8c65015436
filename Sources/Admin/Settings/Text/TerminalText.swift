internal import LinuxPlatform

/// Makes untrusted text safe to print on a terminal.
public enum TerminalText {
    /// Returns `text` with control, format and line separator characters escaped.
    public static func escape(_ text: String) -> String { PrintableText.escape(text) }

    /// The same as ``escape(_:)``, but newlines stay.
    public static func escapeLines(_ text: String) -> String {
        text.split(separator: "\n", omittingEmptySubsequences: false).map { escape(String($0)) }.joined(separator: "\n")
    }
}
