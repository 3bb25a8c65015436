/// Interprets the arguments of `bramble config` where the argument parser can't.
public enum SettingsArguments {
    private static let flags = ["--json", "--help", "-h"]
    private static let options = ["--config", "--socket"]

    /// Returns the program's arguments so that the value of `config set` may start with a dash: the options come first,
    /// then `--`, then the path and the value. The arguments of other commands stay as they are.
    public static func protectingValue(in arguments: [String]) -> [String] {
        guard arguments.starts(with: ["config", "set"]) else { return arguments }
        var (named, positional) = (Array(arguments.prefix(2)), [String]())
        var rest = arguments.dropFirst(2)
        while let argument = rest.popFirst() {
            if argument == "--" {
                positional += rest
                break
            } else if options.contains(argument) {
                // Without its value, the parser has to report it.
                guard let value = rest.popFirst() else { return arguments }
                named += [argument, value]
            } else if flags.contains(argument) || options.contains(where: { argument.hasPrefix($0 + "=") })
                || argument.hasPrefix("-") && positional.count != 1
            {
                named.append(argument)
            } else {
                positional.append(argument)
            }
        }
        return positional.isEmpty ? named : named + ["--"] + positional
    }

    /// Whether an argument of `config diff` names a change, such as `12` or `12-a3f1`, and not a file.
    public static func isChangeID(_ argument: String) -> Bool {
        let parts = argument.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
        return UInt64(parts[0]) != nil && parts.dropFirst().allSatisfy { !$0.isEmpty && $0.allSatisfy(\.isHexDigit) }
    }
}
