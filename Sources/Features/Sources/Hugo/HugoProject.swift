internal import Settings

/// What the configuration files of a repository say about Hugo.
///
/// They are TOML, YAML, JSON and shell scripts, so this compares words instead of parsing each format.
struct HugoProject: Sendable {
    private let files: [String: String]
    private let prefix: String

    private static let versionFiles = [".hvm", ".hugo-version", ".hugo_version"]
    private static let toolFiles = [
        ".tool-versions", "mise.toml", ".mise.toml", "hugoblox.yaml", "vercel.json", "package.json", ".gitlab-ci.yml",
        "build.sh",
    ]
    private static let versionKeys = [
        "hugo_version", "hugo-version", "wc_hugo_version", "hugo-extended", "hugo_extended", "hugo",
    ]
    private static let foreignHosts = [".github.io", ".gitlab.io", ".netlify.app", ".pages.dev", ".vercel.app"]

    /// Looks at the project in `folder`. `files` has texts by path, and the paths of folders end with a slash.
    init(_ files: [String: String], folder: String) {
        (self.files, prefix) = (files, folder.isEmpty ? "" : folder + "/")
    }

    /// Whether the folder has the sources of a Hugo site. Zola has `config.toml` and `content/`, too.
    var isSite: Bool {
        !configuration.isEmpty && files[prefix + "templates/"] == nil && setting("base_url") == nil
            && ["content/", "themes/", "layouts/", "archetypes/"].contains { files[prefix + $0] != nil }
    }

    /// The build command. It overrides a `baseURL` that can't lead to this cluster.
    var command: String {
        let host = setting("baseurl")?.split(separator: "/").first?.lowercased() ?? ""
        let isForeign =
            ["example.org", "example.com"].contains(host) || Self.foreignHosts.contains { host.hasSuffix($0) }
        return isForeign ? "hugo --baseURL /" : "hugo"
    }

    /// The folder that Hugo writes.
    var outputFolder: String { setting("publishdir") ?? "public" }

    /// The version that the repository pins, or else the highest that it allows. A minimum pins nothing.
    var version: HugoVersion? {
        func texts(_ names: [String]) -> [String] { names.compactMap { files[prefix + $0] ?? files[$0] } }
        let workflows = files.keys.filter { $0.contains("/workflows/") }.sorted()
        var words = texts(Self.versionFiles).flatMap(Self.words)
        words += texts(Self.toolFiles + workflows).flatMap { Self.values(of: Self.versionKeys, in: Self.words($0)) }
        for text in configuration {
            let section = Self.words(text).drop { $0.lowercased().split(separator: ".").last != "hugoversion" }
            words += Self.values(of: ["max"], in: Array(section.prefix(7)))
        }
        // The tag of a container image has a variant before or after the version.
        let parts: [Substring] = words.flatMap { word in word.prefix { $0 != "/" }.split(separator: "-") }
        return parts.compactMap { HugoVersion($0) }.first
    }

    private var configuration: [String] {
        ["hugo", "config", "config/_default/hugo", "config/_default/config", "config/_default/module"].flatMap { name in
            ["toml", "yaml", "yml", "json"].compactMap { files["\(prefix)\(name).\($0)"] }
        }
    }

    private func setting(_ key: String) -> String? {
        Self.values(of: [key], in: configuration.flatMap(Self.words)).first
    }

    /// The words outside comments, without the schemes of URLs.
    private static func words(_ text: String) -> [String] {
        let lines = text.split(whereSeparator: \.isNewline).map { line in line.prefix { $0 != "#" } }
        let words = lines.flatMap { line in line.split { !$0.isLetter && !$0.isNumber && !"._-/".contains($0) } }
        return words.map { String($0) }.filter { $0 != "http" && $0 != "https" }
    }

    /// The words that follow a key, which may be the last segment of an image's or a module's path.
    private static func values(of keys: [String], in words: [String]) -> [String] {
        zip(words, words.dropFirst()).filter { keys.contains($0.0.split(separator: "/").last?.lowercased() ?? "") }.map(
            \.1)
    }
}
