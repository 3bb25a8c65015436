internal import Settings
internal import Wire

/// Interprets the arguments of `bramble config` where the argument parser can't.
public enum SettingsArguments {
    private static let flags = ["--json", "--help", "-h"]
    private static let options = ["--config", "--socket", "--undo-after"]

    /// Returns the program's arguments so that the value of `config set` may start with a dash: the options come first,
    /// then `--`, then the path and the value, without a `=` between them. The arguments of other commands stay as they
    /// are.
    public static func protectingValue(in arguments: [String]) -> [String] {
        guard arguments.starts(with: ["config", "set"]) else { return arguments }
        var (named, positional) = (Array(arguments.prefix(2)), [String]())
        var rest = arguments.dropFirst(2)
        while let argument = rest.popFirst() {
            let isValue = positional.count == 1 || positional.count == 2 && positional[1] == "="
            if argument == "--" {
                positional += rest
                break
            } else if options.contains(argument) {
                // Without its value, the parser has to report it.
                guard let value = rest.popFirst() else { return arguments }
                named += [argument, value]
            } else if flags.contains(argument) || options.contains(where: { argument.hasPrefix($0 + "=") })
                || argument.hasPrefix("-") && argument != "-" && !isValue
            {
                named.append(argument)
            } else {
                positional.append(argument)
            }
        }
        return positional.isEmpty ? named : named + ["--"] + removingEqualsSign(from: positional)
    }

    /// Returns a message for an unknown subcommand of `config`, or for a value of `set` that has several words.
    /// - Parameter arguments: The result of ``protectingValue(in:)``.
    public static func usageProblem(in arguments: [String], subcommands: [String]) -> String? {
        let named = arguments.prefix { $0 != "--" }
        guard named.count > 1, named[0] == "config", !named.contains("--help"), !named.contains("-h") else {
            return nil
        }
        let name = named[1]
        if name == "set", arguments.count - named.count > 3 {
            return "the value has several words, so nothing was changed. Put it in quotes, such as '22:00 - 07:00' or "
                + "'[\"one\", \"two\"]'."
        }
        guard !name.hasPrefix("-"), name != "help", !subcommands.contains(name) else { return nil }
        let closest = SpellingSuggester.closestMatch(name, among: subcommands)
        let advice = closest.map { "Did you mean `bramble config \($0)`?" }
        return "`bramble config` has no such command. " + (advice ?? "Use \(HumanFormat.list(subcommands, "or")).")
    }

    /// Turns `NAME = VALUE` and `NAME=VALUE` into two words. A `=` in a quoted part of the name doesn't count.
    private static func removingEqualsSign(from words: [String]) -> [String] {
        if words.count == 3, words[1] == "=" { return [words[0], words[2]] }
        guard words.count == 1, let word = words.first else { return words }
        var isQuoted = false
        for index in word.indices {
            if word[index] == "\"" { isQuoted.toggle() }
            guard word[index] == "=", !isQuoted else { continue }
            let value = word[index...].dropFirst()
            // An empty value is more likely an unset shell variable than intended.
            return value.isEmpty ? words : [String(word[..<index]).trimmed, String(value).trimmed]
        }
        return words
    }

    /// Whether an argument of `config diff` names a change, such as `12` or `12-a3f1`, and not a file.
    public static func isChangeID(_ argument: String) -> Bool {
        let parts = argument.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
        return UInt64(parts[0]) != nil && parts.dropFirst().allSatisfy { !$0.isEmpty && $0.allSatisfy(\.isHexDigit) }
    }
}
