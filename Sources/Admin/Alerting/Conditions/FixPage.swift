internal import Registry

extension Fix {
    /// A page of the dashboard, with the button that opens it and the command that shows the same.
    public struct Page: ExtensibleEnum {
        /// The name in JSON, and in the dashboard's `places`.
        public let rawValue: String
        let label: String
        let arguments: String

        /// Declares a page. `arguments` follow `sudo bramble`.
        public init(_ rawValue: String, _ label: String, _ arguments: String) {
            (self.rawValue, self.label, self.arguments) = (rawValue, label, arguments)
        }

        /// Returns the page with this name; nil if only a newer version knows it.
        public init?(rawValue: String) {
            guard let page = Self.allCases.first(where: { $0.rawValue == rawValue }) else { return nil }
            self = page
        }

        /// All pages, with those of the features' conditions.
        public static let allCases = Condition.Code.features.elements.map(\.definition.page).reduce(into: builtIn) {
            if !$0.contains($1) { $0.append($1) }
        }
        /// The value for a page of a newer version.
        public static let fallback = nodes

        package static let nodes = Self("nodes", "Show the nodes", "vitals")
        package static let sites = Self("sites", "Show the sites", "releases")
        package static let `private` = Self("private", "Show the private pages", "config show")
        package static let apps = Self("apps", "Show the apps", "logs")
        package static let backups = Self("backups", "Show the backups", "backup list")
        package static let restore = Self("restore", "Show the restore", "restore status")
        package static let updates = Self("updates", "Show the update", "update status")
        package static let settings = Self("settings", "Open the settings", "config show")
        package static let history = Self("history", "Show the history", "config history")
        package static let certificates = Self("certificates", "Show the certificates", "certificate")
        package static let homes = Self("homes", "Show the homes", "home list")
        package static let dns = Self("dns", "Show DNS", "dns")
        package static let tunnels = Self("tunnels", "Show the tunnels", "tunnel list")
        package static let outside = Self("outside", "Check from outside", "check --outside")
        package static let passwords = Self("passwords", "Set the password", "password --admin")

        private static let builtIn: [Self] = [
            .nodes, .sites, .private, .apps, .backups, .restore, .updates, .settings, .history, .certificates,
            .homes, .dns, .tunnels, .outside, .passwords,
        ]
    }
}
