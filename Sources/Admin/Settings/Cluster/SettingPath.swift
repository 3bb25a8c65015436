internal import Wire
internal import ClusterState

/// What a dotted path in a command or in `[node] own` refers to.
enum SettingPath {
    /// `https.redirect`, of either scope.
    case plain(SettingDefinition)
    /// `app`: all entries of a kind.
    case entries(EntryKind)
    /// `app.guestbook`
    case entry(EntryKind, SettingKey)
    /// `app.guestbook.port`
    case field(EntryKind, SettingKey, SettingField)
    /// `app.guestbook.env.DATABASE_URL`
    case variable(SettingKey, name: String)
    /// `protect`: all private paths.
    case areas
    /// `protect."/private"`
    case area(String)
    /// `protect."/private".users`
    case users(String)
    /// `protect."/private".users.ann`
    case user(String, name: String)

    /// Parses a path of at most 4 KB. Hosts and private paths need no quotes.
    init(_ text: String) throws(SettingsEditError) {
        // What follows a `=` may be a secret.
        let shown = String(text.unicodeScalars.prefix { $0 != "=" }.prefix(100))
        guard text.utf8.count <= SettingKey.maxSize, let parts = LineParser.path(text.trimmed), let first = parts.first
        else {
            throw .invalidPath(
                TOMLNode.quoted(shown), advice: "Write a name of at most 4 KB, such as https.redirect, without a =.")
        }
        let rest = Array(parts.dropFirst())
        do throws(SettingProblem) {
            if let kind = EntryKind(rawValue: first.text) {
                self = try Self.entry(kind, rest)
            } else {
                self = first.text == "protect" ? try Self.protection(rest) : try Self.setting(parts.map(\.text))
            }
        } catch {
            throw .invalidPath(shown, advice: error.message)
        }
    }

    /// The cluster setting that holds the value, or the prefix of several.
    var key: SettingKey {
        switch self {
        case .plain(let definition): definition.settingKey
        case .entries(let kind): SettingKey([kind.rawValue])
        case .entry(_, let key), .field(_, let key, _), .variable(let key, _): key
        case .areas: SettingKey(["protect"])
        case .area(let path), .users(let path), .user(let path, _): SettingKey(["protect", path])
        }
    }

    /// The path in canonical form.
    var name: String {
        let suffix: [String] =
            switch self {
            case .plain, .entries, .entry, .areas, .area: []
            case .field(_, _, let field): [field.key]
            case .variable(_, let name): ["env", name]
            case .users: ["users"]
            case .user(_, let name): ["users", name]
            }
        return SettingKey(key.parts + suffix).description
    }

    // The message of each problem below is the advice for the user.

    private static func setting(_ parts: [String]) throws(SettingProblem) -> Self {
        if parts[0] == "files" { throw SettingProblem(advice(forFile: parts.dropFirst().first)) }
        let all = SettingDefinition.plain
        let section = all.filter { $0.section == parts[0] }
        if parts.count == 2, let match = section.first(where: { $0.fileKeys.contains(parts[1]) }) {
            return .plain(match)
        }
        let sections = SettingDefinition.all.map(\.section).reduce(into: [String]()) {
            if $0.last != $1 { $0.append($1) }
        }
        let closeKey = SpellingSuggester.closestMatch(parts[parts.count - 1], among: section.map(\.key))
        let closeSection = section.isEmpty ? SpellingSuggester.closestMatch(parts[0], among: sections) : nil
        let suggestion =
            closeKey.map { "\(parts[0]).\($0)" }
            ?? closeSection.map { SettingKey([$0] + parts.dropFirst()).description }
            ?? all.first { $0.key == parts.last }?.path
        if let suggestion { throw SettingProblem("Did you mean \(suggestion)?") }
        if section.isEmpty { throw SettingProblem("Known sections: \(sections.joined(separator: ", ")).") }
        throw SettingProblem("Known settings: \(section.map(\.path).joined(separator: ", ")).")
    }

    /// Returns the commands for a key below `files`, which appears in the history.
    private static func advice(forFile name: String?) -> String {
        let certificate =
            "`bramble certificate` shows your certificate, `bramble certificate set FULLCHAIN KEY` replaces it, and "
            + "`bramble config unset https.certificate` removes it."
        let ssh = "For the SSH keys, use `bramble ssh-key list`, `add` and `remove`."
        return name == "certificate" ? certificate : name == "ssh" ? ssh : certificate + " " + ssh
    }

    private static func entry(_ kind: EntryKind, _ parts: [LineParser.Part]) throws(SettingProblem) -> Self {
        guard let first = parts.first else { return .entries(kind) }
        let (words, keys) = (parts.map(\.text), kind.fields.map(\.key))
        var nameLength = 1
        if kind == .sites, !first.isQuoted {
            let endsInField =
                words.count > 2 && SpellingSuggester.closestMatch(words[words.count - 1], among: keys) != nil
            nameLength = words.count - (endsInField ? 1 : 0)
        }
        let typed = words.prefix(nameLength).joined(separator: ".").trimmed
        guard let key = kind.key(named: kind == .sites ? Pasted.host(typed) : Pasted.name(typed)) else {
            throw SettingProblem(
                kind == .sites
                    ? "Name a site by its host, such as sites.\"blog.example.org\"."
                    : "Name a service by its port, such as service.5432.")
        }
        let rest = Array(words.dropFirst(nameLength))
        guard let name = rest.first else { return .entry(kind, key) }
        if [.app, .service].contains(kind), name == "env", rest.count == 2 {
            return .variable(key, name: rest[1].trimmed)
        }
        if rest.count == 1, let field = kind.fields.first(where: { $0.key == name }) { return .field(kind, key, field) }
        throw SettingProblem(advice(forField: name, of: kind, key))
    }

    /// Returns the advice for a field that an entry doesn't have.
    static func advice(forField name: String, of kind: EntryKind, _ key: SettingKey) -> String {
        if name == kind.identityField { return "To change the \(name), add a new \(kind.noun) and unset \(key)." }
        let keys = kind.fields.map(\.key)
        return SpellingSuggester.closestMatch(name, among: keys).map { "Did you mean \(key).\($0)?" }
            ?? "Known settings of \(key): \(keys.joined(separator: ", "))."
    }

    private static func protection(_ parts: [LineParser.Part]) throws(SettingProblem) -> Self {
        guard let first = parts.first else { return .areas }
        let words = parts.map(\.text)
        let pathLength = first.isQuoted ? 1 : words.dropFirst().firstIndex(of: "users") ?? words.count
        let path = ProtectedPaths.normalized(words.prefix(pathLength).joined(separator: "."))
        let rest = words.dropFirst(pathLength)
        guard let field = rest.first else { return .area(path) }
        guard field == "users" else { throw SettingProblem("Name a user like this: protect.\"/private\".users.ann.") }
        return rest.count == 1 ? .users(path) : .user(path, name: rest.dropFirst().joined(separator: ".").trimmed)
    }
}

/// `[node] own`
extension SettingPath {
    /// Parses one element of the list.
    static func parseOwnSetting(_ node: TOMLNode) throws(SettingProblem) -> SettingKey {
        let text = try SettingParser.string(node)
        let path: SettingPath
        do {
            path = try SettingPath(text)
        } catch {
            let advice: String? = if case .invalidPath(_, let advice) = error { advice } else { nil }
            throw SettingProblem("must be the name of a setting, such as \"floating.addresses\"", advice: advice)
        }
        switch path {
        case .plain(let definition) where definition.scope == .node:
            throw SettingProblem("belongs to this node in any case", advice: "Remove it from the list.")
        case .entry(.app, let key): _ = try Configuration.App.parseName(.string(key.parts[1]))
        case .plain, .entries, .entry: break
        case .field, .variable:
            throw SettingProblem("is only a part of \(path.key)", advice: "Write \(TOMLNode.list([path.key])).")
        case .areas, .area, .users, .user:
            throw SettingProblem(
                "can't be this node's own: private pages must be private on all nodes",
                advice: "Remove it from the list.")
        }
        return path.key
    }

    /// Returns the valid elements of the list.
    static func ownSettings(in list: TOMLNode?) -> [SettingKey] {
        (list?.elements ?? []).compactMap { try? parseOwnSetting($0) }
    }
}
