internal import Glibc
internal import Wire

/// Trims a command's arguments, because commands look up and validate names before the daemon sees them.
public enum TypedArguments {
    /// The options in whose values blanks are significant.
    private static let verbatimOptions: Set = ["--wifi", "--text", "--command", "--build", "--build-command"]

    /// Returns the arguments without stray blanks. The names of existing files stay as they are, and so does all of
    /// `config set`, where it depends on the setting.
    public static func trimming(_ arguments: [String]) -> [String] {
        guard !arguments.starts(with: ["config", "set"]) else { return arguments }
        return zip([""] + arguments, arguments).map { previous, argument in
            guard argument.hasPrefix("--"), let sign = argument.firstIndex(of: "=") else {
                return trimming(argument, after: previous)
            }
            let option = String(argument[..<sign])
            return option + "=" + trimming(String(argument[sign...].dropFirst()), after: option)
        }
    }

    private static func trimming(_ value: String, after option: String) -> String {
        let trimmed = value.trimmed
        let becomesOption = trimmed.hasPrefix("-") && !value.hasPrefix("-")
        guard trimmed != value, !trimmed.isEmpty, !becomesOption, !verbatimOptions.contains(option) else {
            return value
        }
        return access(value, F_OK) == 0 ? value : trimmed
    }
}
