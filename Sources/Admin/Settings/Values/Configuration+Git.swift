extension Configuration.Git {
    /// Reports a build command without a folder.
    func validateBuild(_ reader: inout SettingReader) {
        guard !buildCommand.isEmpty, !reader.hasKey("git", "folder") else { return }
        let problem = SettingProblem(
            "needs to know which folder the command makes",
            advice: "Add it, such as folder = \"public\" for Hugo or folder = \"_site\" for Jekyll.")
        reader.report("git.build", nil, problem)
    }

    /// Parses a shell command; a blank one means none.
    package static func parseCommand(_ node: TOMLNode) throws(SettingProblem) -> String {
        let command = try SettingParser.string(node)
        guard !command.utf8.contains(0) else { throw SettingProblem("must be a command without a zero byte") }
        return command.allSatisfy(\.isWhitespace) ? "" : command
    }

    /// Parses and normalizes a version of Hugo: `v0.150` becomes `0.150.0`.
    package static func parseHugoVersion(_ node: TOMLNode) throws(SettingProblem) -> String {
        if let text = node.text, text.isEmpty || text == HugoVersion.installed { return text }
        guard let version = node.text.flatMap({ HugoVersion($0) }) else {
            throw SettingProblem("must be a version of Hugo, such as \"\(HugoVersion.recent)\", or \"installed\"")
        }
        return version.description
    }

    /// Parses a short branch name. Whether the branch exists is left to git.
    package static func parseBranch(_ node: TOMLNode) throws(SettingProblem) -> String {
        let name = try SettingParser.string(node)
        let isValid = name.utf8.allSatisfy { $0 > 0x20 && $0 != 0x7F } && name.first != "-" && name.utf8.count < 256
        guard isValid else { throw SettingProblem("must be the name of a branch, such as \"main\"") }
        return name
    }

    /// Parses and normalizes a path inside the repository: `./docs/` becomes `docs`.
    package static func parseFolder(_ node: TOMLNode) throws(SettingProblem) -> String {
        let path = try SettingParser.string(node)
        let parts = path.split(separator: "/").filter { $0 != "." }
        let isValid = path.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7F } && path.utf8.count < 4096
        guard isValid, path.first != "/", !parts.contains("..") else {
            throw SettingProblem("must be the path of a folder in your repository, such as \"public\" or \"docs/site\"")
        }
        return parts.joined(separator: "/")
    }
}
