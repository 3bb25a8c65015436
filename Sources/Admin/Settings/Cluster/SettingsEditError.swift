/// Why a command can't read or change a setting. It never contains a secret.
public enum SettingsEditError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The path names no setting, or none that this command can change.
    case invalidPath(String, advice: String)
    /// The setting has node scope.
    case nodeSetting(String)
    /// The setting is in this node's `[node] own`.
    case ownSetting(String)
    /// The app, site, service, variable, private path or user doesn't exist.
    case notFound(String, advice: String?)
    /// The change would leave this private path without users. The value is the path's key.
    case lastUser(String)
    /// A value is invalid, alone or together with the other settings.
    case invalid([ConfigurationProblem])

    /// The whole message for the user; one line for each problem.
    public var description: String {
        let lines: [String] =
            switch self {
            case .invalidPath(let path, let advice): ["\(path) isn't a setting. \(advice)"]
            case .nodeSetting(let path):
                ["\(path) belongs to one node, not to the cluster. " + Self.fileAdvice]
            case .ownSetting(let path):
                [
                    "This node takes \(path) from its own file, because it is in [node] own. " + Self.fileAdvice
                        + " To change it for the other nodes, run this command on one of them."
                ]
            case .notFound(let path, let advice): ["There is no \(path)." + (advice.map { " " + $0 } ?? "")]
            case .lastUser(let path):
                [
                    "\(path) needs at least one user, so nothing was changed. Add another user first. To make these "
                        + "pages public, run `bramble config unset '\(path)'`."
                ]
            case .invalid(let problems): problems.map(\.description)
            }
        return lines.map(TerminalText.escape).joined(separator: "\n")
    }

    static let fileAdvice = "Edit bramble.toml on that Pi, and run `sudo systemctl reload bramble` there."

    /// An error about the value for `path`.
    static func invalidValue(_ problem: SettingProblem, at path: String) -> Self {
        .invalid([ConfigurationProblem(problem, at: path)])
    }
}
