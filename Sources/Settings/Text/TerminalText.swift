/// Text from outside, made fit for a terminal.
public enum VisibleText {
    /// The text with whatever a terminal might obey made visible.
    public static func of(_ text: String) -> String {
        var visible = ""
        for scalar in text.unicodeScalars {
            switch scalar.properties.generalCategory {
            case .control, .format, .lineSeparator, .paragraphSeparator:
                visible += scalar == "\n" ? "\\n" : "\\u{\(String(scalar.value, radix: 16))}"
            default: visible.unicodeScalars.append(scalar)
            }
        }
        return visible
    }
}
