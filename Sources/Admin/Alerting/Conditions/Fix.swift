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

    /// A page of the dashboard.
    public enum Page: String, ExtensibleEnum {
        /// The pages about the cluster and what it serves.
        case nodes, sites, apps, sources, mirrors, backups, restore, updates
        /// The pages of the settings.
        case settings, `private`, history, certificates, homes, dns, tunnels, outside, alerts, passwords

        /// The value for a page of a newer version.
        public static let fallback = nodes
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
            case .open: Self.opening(page)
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

    private static func opening(_ page: Page) -> (label: String, arguments: String) {
        switch page {
        case .nodes: ("Show the nodes", "vitals")
        case .sites: ("Show the sites", "releases")
        case .private: ("Show the private pages", "config show")
        case .apps: ("Show the apps", "logs")
        case .sources: ("Show the source", "source list")
        case .mirrors: ("Show the mirror", "mirror list")
        case .backups: ("Show the backups", "backup list")
        case .restore: ("Show the restore", "restore status")
        case .updates: ("Show the update", "update status")
        case .settings: ("Open the settings", "config show")
        case .history: ("Show the history", "config history")
        case .certificates: ("Show the certificates", "certificate")
        case .homes: ("Show the homes", "home list")
        case .dns: ("Show DNS", "dns")
        case .tunnels: ("Show the tunnels", "tunnel list")
        case .outside: ("Check from outside", "check --outside")
        case .passwords: ("Set the password", "password --admin")
        case .alerts: ("Show the alerts", "alert list")
        }
    }
}
