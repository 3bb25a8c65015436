internal import Deploying
internal import Publishing
internal import Settings
internal import Wire

/// Parsing and validation of `[[source]]`. No message includes a repository's address, which may have a password.
enum SourceRules {
    typealias Source = SourceSettings

    private static let maxCommandSize = 4 << 10
    private static let maxMarkerSize = 256
    private static let minWebhookSecretSize = 16

    static func parseName(_ node: TOMLNode) throws(SettingProblem) -> String {
        guard let name = node.text, Source.isValidName(name) else {
            throw SettingProblem(
                "must be 1 to \(Source.maxNameLength) small letters, digits and hyphens, such as \"blog\"")
        }
        return name
    }

    /// Parses an address. Its credential stays, for ``splitCredential(_:)``.
    static func parseRepository(_ node: TOMLNode) throws(SettingProblem) -> String {
        guard let text = node.text, text.isEmpty || GitAddress(splitCredential(text)?.address ?? text) != nil else {
            throw SettingProblem(
                "must be an address such as \"https://github.com/you/blog\" or \"git@github.com:you/blog.git\"",
                advice: "It can have at most \(GitAddress.maxLength) characters, and no spaces, ? or #.")
        }
        if let token = splitCredential(text)?.token { _ = try SettingParser.token(.string(token)) }
        return text
    }

    /// Splits `https://USER:PASSWORD@host/path` into the address and the decoded credential; nil if there is none.
    static func splitCredential(_ url: String) -> (address: String, token: String)? {
        guard let scheme = ["https://", "http://"].first(where: { url.lowercased().hasPrefix($0) }) else { return nil }
        let rest = url.dropFirst(scheme.count)
        guard let at = rest.prefix(while: { $0 != "/" }).lastIndex(of: "@") else { return nil }
        let token = PercentDecoded(rest[..<at].utf8).bytes
        return (scheme + rest[at...].dropFirst(), String(decoding: token, as: UTF8.self))
    }

    /// Returns a section's fields with the credential of its address as its `token`, which all output masks.
    static func movingCredential(in table: [String: TOMLNode]) -> [String: TOMLNode] {
        guard let node = table["repository"], let split = (try? parseRepository(node)).flatMap(splitCredential)
        else { return table }
        return table.merging(["repository": .string(split.address), "token": .string(split.token)]) { $1 }
    }

    /// Returns a section's fields with its name, which identifies it among the cluster's settings, and with the
    /// credential of its address as its token, so that the current token isn't kept instead.
    static func completing(_ fields: [String: TOMLNode]) -> [String: TOMLNode] {
        var table = fields
        if table["token"] ?? SecretMask.node == SecretMask.node { table = movingCredential(in: table) }
        let site = table["site"]?.text.flatMap { HostName($0) }
        let app = table["app"].flatMap { try? Configuration.App.parseName($0) }
        table["name"] = table["name"] ?? .string(Source.defaultName(site: site, app: app ?? ""))
        return table
    }

    static func parseCommand(_ node: TOMLNode) throws(SettingProblem) -> String {
        let command = try Configuration.Git.parseCommand(node)
        guard command.utf8.count <= maxCommandSize else {
            throw SettingProblem("must be at most \(maxCommandSize >> 10) KB", advice: "Put it into a script.")
        }
        return command
    }

    static func parseSite(_ node: TOMLNode) throws(SettingProblem) -> HostName {
        let host = try SettingParser.hostName(node)
        guard AppSite.app(of: host) == nil else {
            throw SettingProblem("must be the host of a site", advice: "For an app, write app = \"NAME\".")
        }
        return host
    }

    static func parsePattern(_ node: TOMLNode) throws(SettingProblem) -> String {
        guard let pattern = try? Configuration.Git.parseBranch(node), !pattern.isEmpty else {
            throw SettingProblem("must be the name of a branch, in which * stands for any text: \"preview/*\"")
        }
        return pattern
    }

    static func parseWebhookSecret(_ node: TOMLNode) throws(SettingProblem) -> String {
        let secret = try SettingParser.token(node)
        guard secret.isEmpty || secret.utf8.count >= minWebhookSecretSize else {
            throw SettingProblem(
                "must have at least \(minWebhookSecretSize) characters",
                advice: "`bramble source webhook NAME` makes one.")
        }
        return secret
    }

    static func parseMarker(_ node: TOMLNode) throws(SettingProblem) -> String {
        guard let path = try? Configuration.Git.parseFolder(node), path.utf8.count <= maxMarkerSize else {
            throw SettingProblem(
                "must be the name of an object below the prefix, such as \"done.txt\", of at most \(maxMarkerSize) bytes"
            )
        }
        return path
    }

    /// The problems with combinations of valid fields, each with its key.
    static func problems(of source: Source, among others: [Source]) -> [(String, SettingProblem)] {
        var problems = source.isBucket ? bucketProblems(source) : repositoryProblems(source)
        if !source.app.isEmpty {
            let problem = SettingProblem("can't be used together with app", advice: "Remove one of them.")
            if source.site != nil { problems.append(("site", problem)) }
            if !source.previews.isEmpty { problems.append(("previews", problem)) }
        }
        if let other = others.first(where: { $0.site == source.site && $0.app == source.app }) {
            let problem = SettingProblem(
                "must differ from that of the source \(other.name), which publishes \(source.targetDescription) already",
                advice: "Give each source its own site or app.")
            problems.append((source.app.isEmpty ? "site" : "app", problem))
        } else if others.contains(where: { $0.name == source.name }) {
            problems.append(("name", SettingProblem("is the name of another source, too", advice: "Set another.")))
        }
        return problems
    }

    private static func repositoryProblems(_ source: Source) -> [(String, SettingProblem)] {
        guard !source.repository.isEmpty else {
            let advice = "Add one, such as repository = \"https://github.com/you/blog\"."
            return [
                ("repository", SettingProblem("is missing. A source needs a repository or a bucket", advice: advice))
            ]
        }
        var problems: [(String, SettingProblem)] = []
        if source.bucket != Configuration.Bucket() || !source.marker.isEmpty {
            problems.append(("repository", SettingProblem("can't be used with the settings of a bucket")))
        }
        if !source.buildCommand.isEmpty, source.folder.isEmpty, source.app.isEmpty {
            let problem = SettingProblem(
                "needs to know which folder the command makes",
                advice: "Add it, such as folder = \"public\" for Hugo or folder = \"_site\" for Jekyll.")
            problems.append(("build", problem))
        }
        if !source.token.isEmpty, let split = splitCredential(source.repository), split.token != source.token {
            let problem = SettingProblem(
                "has a user or a password, and the source has a token, too",
                advice: "Remove them from the address, and write token = \"USER:TOKEN\".")
            problems.append(("repository", problem))
        }
        return problems
    }

    private static func bucketProblems(_ source: Source) -> [(String, SettingProblem)] {
        let unused = [
            ("repository", source.repository), ("branch", source.branch), ("build", source.buildCommand),
            ("folder", source.folder), ("token", source.token), ("previews", source.previews.joined()),
            ("hugo_version", source.hugoVersion), ("image", source.image),
        ]
        let problem = SettingProblem("can't be used together with bucket", advice: "Remove one of them.")
        return unused.filter { !$0.1.isEmpty }.map { ($0.0, problem) } + source.bucket.problems(needsKey: false)
    }
}
