@testable import Settings

/// Renders the files that are generated from the settings table.
enum GeneratedFiles {
    private static let fileHeader = """
        # You don't have to change anything here: lines like `#port = 7373` show the default or an example.
        #
        # Settings belong to the cluster. Change them once, on any node: with `sudo bramble config set` or `edit`, or in this file.
        # Here, remove the "#" and edit the value. Then run `sudo systemctl reload bramble`, or start the Pi with the edited card.
        # What you have changed goes to all nodes. On a new node, this file only fills in what the cluster has never set.
        # Changes from elsewhere don't appear here: `sudo bramble config show` prints what is in force.
        #
        # These settings stay on this node:
        \(perNodeSettings(quote: "").map { "#   " + $0 }.joined(separator: "\n"))
        # Of these, \(mustMatch) must be the same on all nodes.
        #
        # `sudo bramble check` finds mistakes. The lights and the node's page show them, too, and the node keeps using its last
        # good settings.
        """

    /// The settings with node scope that may not differ between nodes.
    private static var mustMatch: String {
        documented.filter { $0.scope == .node && !$0.mayDiffer }.map { "[\($0.section)] \($0.key)" }
            .joined(separator: " and ")
    }

    /// The start of the paragraph in `docs/reference/configuration.md` that lists the settings with node scope.
    static let perNodeHeader = "**These settings stay on one node,** and you change them in its `bramble.toml`:\n"

    /// That paragraph, without the final newline.
    static var perNodeParagraph: String {
        perNodeHeader + perNodeSettings(quote: "`").map { "- " + $0 }.joined(separator: "\n")
    }

    /// The settings with node scope: a line with the whole sections, then one for each other section.
    private static func perNodeSettings(quote: String) -> [String] {
        var (wholeSections, lines): ([String], [String]) = ([], [])
        var remaining = documented
        while let section = remaining.first?.section {
            let settings = remaining.filter { $0.section == section }
            remaining.removeAll { $0.section == section }
            let header = "\(quote)[\(section)]\(quote)"
            let keys = settings.filter { $0.scope == .node }.map { quote + $0.key + quote }
            if keys.count == settings.count {
                wholeSections.append(header)
            } else if !keys.isEmpty {
                lines.append("in \(header): \(keys.joined(separator: ", "))")
            }
        }
        return ["everything in \(wholeSections.joined(separator: ", "))"] + lines
    }

    /// The first lines of each table of settings in `docs/`.
    static let tableHeader = "| Setting | Default | What it does |\n|---|---|---|\n"

    /// The settings in the order for readers, with `[hooks]` near the end.
    private static let documented = SettingDefinition.listed
        .moving(SettingDefinition.all.filter { $0.section == "hooks" }.map(\.path), before: "log.level")

    /// The text of `overlays/bootfs/bramble.toml`, in which every setting is commented out.
    static var shippedFile: String {
        let settings = documented.moving(["floating.addresses"], before: "floating.interface")
            .moving(["floating.weight"], before: "floating.share_by")
        var lines = [fileHeader]
        var section = ""
        for setting in settings {
            if !setting.key.isEmpty, setting.section != section {
                section = setting.section
                lines += ["", "[\(section)]"]
            } else if setting.comment != nil {
                lines.append("")
            }
            let comment = setting.comment?.split(separator: "\n", omittingEmptySubsequences: false) ?? []
            lines += comment.map { $0.isEmpty ? "#" : "# \($0)" }
            if case .sections(let header, let fields) = setting.type {
                lines += ["# \(header)"] + fields.compactMap { field in field.example.map { "# \(field.key) = \($0)" } }
                continue
            }
            lines.append("#\(setting.key) = \(setting.example ?? setting.format(Configuration(nodeName: "")) ?? "")")
        }
        return lines.joined(separator: "\n") + "\n"
    }

    /// The table in `docs/reference/configuration.md`, without the final newline.
    static var table: String {
        let commonKeys = [
            "addresses", "mdns", "interface", "interval", "priority", "preempt", "preempt_delay", "spread",
            "track_interfaces", "track_weight", "share", "share_by", "weight", "lease_mac", "virtual_mac",
        ]
        let rows = documented.moving(commonKeys.map { "floating.\($0)" }, before: "floating.mode").map { setting in
            let name =
                if case .sections(let header, _) = setting.type { header } else {
                    "[\(setting.section)] \(setting.key)"
                }
            let value = setting.defaultDescription ?? setting.defaultValue.map { "`\($0)`" } ?? "none"
            var marks = (setting.scope == .node ? ["node"] : []) + (setting.needsRestart ? ["restarts"] : [])
            if setting.crossing != .never { marks.append(setting.crossing == .always ? "all homes" : "credential") }
            let suffix = marks.isEmpty ? "" : " *(\(marks.joined(separator: ", ")))*"
            return "| `\(name)`\(suffix) | \(value) | \(setting.help) |"
        }
        return tableHeader + rows.joined(separator: "\n")
    }

    /// The pages in `docs/` that have tables of settings, each with its tables from top to bottom.
    static var tablesByPage: [String: [String]] {
        [
            "configuration.md": [table], "web-server.md": [table(of: "protect"), table(of: "sites")],
            "mirror.md": [table(of: "mirror")], "images.md": [table(of: "registry")],
            "apps.md": [table(of: "app")], "databases.md": [table(of: "service")],
            "tunnels.md": [table(of: "tunnel")], "alerts.md": [table(of: "alert")],
            "sources.md": [table(of: "source")],
        ]
    }

    /// The table of the keys in a repeated section, without the final newline.
    static func table(of section: String) -> String {
        guard case .sections(_, let fields)? = SettingDefinition.all.first(where: { $0.path == section })?.type
        else { return "" }
        let rows = fields.map { field in
            let value = field.defaultDescription ?? field.defaultValue.map { "`\($0)`" } ?? "none"
            return "| `\(field.key)` | \(field.isRequired ? "required" : value) | \(field.help) |"
        }
        return tableHeader + rows.joined(separator: "\n")
    }
}
