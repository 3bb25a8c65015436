internal import Wire

/// Suggests fixes for the most common mistakes on a line that the parser rejects.
enum SyntaxHint {
    /// Returns a suggested fix; nil if no common mistake matches. `reason` is the parser's message.
    static func advice(for line: Substring, _ reason: String) -> String? {
        let code = line.prefix { $0 != "#" }
        let parts = code.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        let isNewSetting = parts.count == 2 || code.first { !$0.isWhitespace } == "["
        if reason.contains("closing ']'"), isNewSetting, !code.contains("]") || parts.count < 2 {
            return "A list in the lines above has no closing ]."
        }
        guard parts.count == 2 else {
            return code.contains(":") ? "Write = instead of : between a setting and its value." : nil
        }
        let words = parts[1].split { $0.isWhitespace || "[],".contains($0) }
        if let address = words.first(where: { $0.contains(".") && IPAddress(String($0)) != nil }) {
            // The line of any other key may be a secret, such as a variable in `env`.
            let key = parts[0].trimmed
            let isPublic = SettingDefinition.all.contains { !$0.isSecret && [$0.key, $0.alternativeKey].contains(key) }
            return isPublic ? "Put addresses in quotes: \"\(address)\"." : "Put addresses in quotes."
        }
        switch words.count == 1 ? words.first?.lowercased() : nil {
        case "yes", "no", "true", "false": return "Write true or false, without quotes and in small letters."
        case "on": return "Write true, without quotes."
        // Some settings take the string "off"; others take false.
        case "off": return "Write \"off\" in quotes, or false for a setting that is true or false."
        default: break
        }
        return parts[1].last { !$0.isWhitespace } == "," ? "Remove the comma at the end of the line." : nil
    }
}
