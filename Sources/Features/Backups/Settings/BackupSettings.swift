internal import Settings

/// The `[backup]` section: the nightly backup.
struct BackupSettings: Hashable, Sendable {
    /// Where backups go.
    enum Destination: String, CaseIterable, Sendable {
        /// There is no nightly backup.
        case off
        /// A USB stick in one of the nodes.
        case stick
        /// `folder`, on one of the nodes that have it.
        case folder
        /// `bucket`.
        case bucket
    }

    /// The max size of the folder's path, in bytes.
    static let maxFolderSize = 256

    /// Where backups go.
    var destination = Destination.off
    /// An absolute path; empty for none.
    var folder = ""
    /// The bucket.
    var bucket = Configuration.Bucket()
    /// When the backup starts, in minutes since local midnight.
    var minuteOfDay = 180
    /// For how many days a backup is kept.
    var daily = 7
    /// For how many weeks a backup is kept.
    var weekly = 4

    /// Where backups go; nil if there is no nightly backup.
    var place: NightlyRequest.Place? { .init(rawValue: destination.rawValue) }

    /// The keys that a place needs, and that aren't set.
    func missingKeys(for place: NightlyRequest.Place?) -> [String] {
        switch place {
        case nil, .stick: []
        case .folder: folder.isEmpty ? ["folder"] : []
        case .bucket: bucket.problems(needsKey: true).map(\.0)
        }
    }

    /// Names a place in messages: `the USB stick`, `the folder /mnt/nas`, `s3://backups/`.
    func displayName(of place: NightlyRequest.Place?) -> String {
        switch place {
        case nil, .stick: "the USB stick"
        case .folder: "the folder \(TerminalText.escape(folder))"
        case .bucket: TerminalText.escape(bucket.displayName)
        }
    }
}

extension Configuration {
    /// `[backup]`
    var backup: BackupSettings {
        get { self[feature: "backup", default: BackupSettings()] }
        set { self[feature: "backup", default: BackupSettings()] = newValue }
    }
}

/// Parsing and validation.
extension BackupSettings {
    /// The storage helper checks the same for the real path.
    static func parseFolder(_ node: TOMLNode) throws(SettingProblem) -> String {
        let text = try SettingParser.string(node)
        guard !text.isEmpty else { return "" }
        let parts = text.split(separator: "/")
        let path = parts.map { "/\($0)" }.joined()
        let parents = ["/mnt", "/media", "/srv", "/home", "/var/backups"]
        guard text.hasPrefix("/"), parents.contains(where: { (path + "/").hasPrefix($0 + "/") }),
            !parts.contains(where: { $0.hasPrefix(".") }), path.utf8.count <= maxFolderSize, !path.hasSuffix(" "),
            path.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F })
        else {
            throw SettingProblem(
                "must be a folder in \(HumanFormat.list(parents, "or")), such as \"/mnt/nas/bramble\"",
                advice: "No part of it may start with a dot, and it has at most \(maxFolderSize) bytes.")
        }
        return path
    }

    static func parseTime(_ node: TOMLNode) throws(SettingProblem) -> Int {
        guard let minute = node.text.flatMap(QuietHoursFormat.parseTime) else {
            throw SettingProblem("must be a time with four digits and in quotes, from \"00:00\" to \"23:59\"")
        }
        return minute
    }

    /// These are warnings, so that the keys can be set one at a time.
    func validate(_ reader: inout SettingReader) {
        guard !reader.hasErrors(in: "backup.") else { return }
        let missing = missingKeys(for: place)
        if !missing.isEmpty {
            let problem = SettingProblem(
                "doesn't work without \(HumanFormat.list(missing))", advice: "Set that under [backup].")
            reader.report("backup.to", .string(destination.rawValue), problem, severity: .warning)
        } else if destination == .off, !folder.isEmpty || !bucket.name.isEmpty, !reader.hasKey("backup", "to") {
            let key = folder.isEmpty ? "bucket" : "folder"
            let problem = SettingProblem("gets no backups yet", advice: "For that, set to = \"\(key)\" under [backup].")
            reader.report("backup.\(key)", nil, problem, severity: .warning)
        }
    }
}
