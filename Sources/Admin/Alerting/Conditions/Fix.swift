/// The first step of a repair: a command in the terminal, and a button in the dashboard.
public struct Fix: Codable, Hashable, Sendable {
    /// What the button does.
    public enum Action: String, ExtensibleEnum {
        /// Opens the condition's page.
        case open
        /// Opens the logs.
        case logs
        /// Admits the nodes whose fingerprints are the targets.
        case admit
        /// Acts on the node whose ID is the target.
        case forget, drain, resume, identify
        /// Confirms settings that are missing on the node whose ID is the target.
        case confirmSettings = "confirm_settings"
        /// Shows the recovery key.
        case saveKey = "save_key"
        /// Accepts the rules of `netlify.toml` for the host that is the target, or else for the main site.
        case useRules = "use_rules"

        /// The value for an action of a newer version.
        public static let fallback = open
    }

    /// What the button does.
    public let action: Action
    /// What it acts on.
    public let targets: [String]
    /// The text of the button.
    public var label: String
    /// The command that does the same.
    public var command: String

    init(_ action: Action, page: Page, subject: String, name: String) {
        let targets = subject.split(separator: " ").map(String.init)
        // The command is pasted into a shell, and names are untrusted and may be ambiguous.
        let node = String(subject.filter(\.isHexDigit).prefix(8))
        let (label, arguments): (String, String) =
            switch action {
            case .open where page == .apps && name == subject && Self.isShellSafe(name):
                ("Show the app", "logs --app \(name)")
            case .open: (page.label, page.arguments)
            case .logs: ("Read the logs", "logs")
            case .admit:
                (
                    targets.count == 1 ? "Admit it" : "Admit them",
                    "admit " + targets.filter(Self.isShellSafe).joined(separator: " ")
                )
            case .forget: ("Forget \(name)", "forget \(node)")
            case .drain: ("Drain \(name)", "drain \(node)")
            case .resume: ("Resume \(name)", "resume \(node)")
            case .identify: ("Identify \(name)", "identify \(node)")
            case .confirmSettings: ("Confirm", "config confirm  # on \(Self.isShellSafe(name) ? name : node)")
            case .saveKey: ("Show the key", "backup key")
            case .useRules:
                ("Use the rules", "publish --netlify-rules" + (Self.isShellSafe(subject) ? " --site \(subject)" : ""))
            }
        (self.action, self.targets, self.label, command) = (action, targets, label, "sudo bramble " + arguments)
    }

    private static func isShellSafe(_ word: String) -> Bool {
        !word.isEmpty && word.first != "-"
            && word.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
    }
}
