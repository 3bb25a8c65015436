extension Configuration.Git {
    /// Reads `[git]`.
    mutating func read(_ reader: inout SettingReader) {
        reader.read("git", "branch", into: &branch, Self.branch)
        reader.read("git", "folder", into: &folder, Self.folder)
        reader.read("git", "build", into: &build) { node throws(Complaint) in
            let command = try SettingKinds.text(node)
            guard !command.utf8.contains(0) else { throw Complaint("must be a command without a zero byte") }
            return command.allSatisfy(\.isWhitespace) ? "" : command
        }
        reader.read("git", "time_limit", into: &timeLimit) { node throws(Complaint) in
            try SettingKinds.duration(node, in: .seconds(1) ... .seconds(3600))
        }
        guard !build.isEmpty, !reader.has("git", "folder") else { return }
        let complaint = Complaint(
            "needs to know which folder the command makes",
            advice: "Add it, such as folder = \"public\" for Hugo or folder = \"_site\" for Jekyll.")
        reader.report("git.build", nil, complaint)
    }

    /// A branch by its short name; git itself says whether there is one.
    private static func branch(_ node: TOMLNode) throws(Complaint) -> String {
        let name = try SettingKinds.text(node)
        let isSound = name.utf8.allSatisfy { $0 > 0x20 && $0 != 0x7F } && name.first != "-" && name.utf8.count < 256
        guard isSound else { throw Complaint("must be the name of a branch, such as \"main\"") }
        return name
    }

    /// A path that stays in the repository, without what says nothing: `./docs/` is `docs`.
    private static func folder(_ node: TOMLNode) throws(Complaint) -> String {
        let path = try SettingKinds.text(node)
        let parts = path.split(separator: "/").filter { $0 != "." }
        let isSound = path.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7F } && path.utf8.count < 4096
        guard isSound, path.first != "/", !parts.contains("..") else {
            throw Complaint("must be the path of a folder in your repository, such as \"public\" or \"docs/site\"")
        }
        return parts.joined(separator: "/")
    }
}
