internal import Wire
public import ClusterState

/// Changes to a single setting. Each returns no edits if the cluster has that value already.
extension SettingsEditor {
    /// Returns the edits that set `path` to `text`, which is a TOML value of at most 32 KB. Text needs no quotes, and a
    /// list may be a single element. A whole app keeps its `env` unless `text` has one.
    public func set(_ path: String, to text: String) throws(SettingsEditError) -> [SettingEdit] {
        let path = try editablePath(path)
        let parse = { (type: SettingType) throws(SettingsEditError) in try Self.parse(text, as: type, for: path) }
        switch path {
        case .plain(let definition):
            let node = try parse(definition.type)
            let field = [definition.key: node]
            if !defersValidation, PastedSettings.converting(field, in: definition.section) != field {
                return try set([(path.name, text)])
            }
            let current = definition.isSecret ? path.key.known(values[path.key]) : nil
            return try write(current != nil && node == SecretMask.node ? current : node, at: path.key)
        case .entry(let kind, let key): return try replaceEntry(kind, key, with: try parse(.table).fields ?? [:])
        case .field(let kind, let key, let field):
            var (table, node) = (try entry(key, mustExist: kind.identityField == "name"), try parse(field.type))
            if field.isSecret { node = SecretMask.restoring(node, from: table[field.key]) ?? node }
            // What a pasted address names replaces the stored fields.
            var typed = table.filter { $0.key == "kind" || $0.key == "build" }
            typed[field.key] = node
            table.merge(PastedSettings.converting(typed, in: kind.rawValue)) { $1 }
            return try write(.table(table), at: key)
        case .variable(let key, let name):
            var table = try entry(key, mustExist: true)
            var variables = table["env"]?.fields ?? [:]
            variables[name] = SecretMask.restoring(try parse(.string), from: variables[name])
            table["env"] = .table(variables)
            return try write(.table(table), at: key)
        case .area(let area):
            let table = try parse(.table).fields ?? [:]
            guard table.count == 1, let users = table["users"] else {
                let problem = SettingProblem(
                    "must have only users, such as { users = { ann = \"$2b$10$…\" } }",
                    advice: "`bramble password ann --protect PATH` does the whole job.")
                throw .invalidValue(problem, at: path.name)
            }
            return try setUsers(users, of: area, keepingOthers: false)
        case .users(let area): return try setUsers(try parse(.table), of: area, keepingOthers: false)
        case .user(let area, let name):
            return try setUsers(.table([name: try parse(.string)]), of: area, keepingOthers: true)
        case .entries, .areas: throw Self.groupError(path)
        }
    }

    /// Returns the edits that reset a setting or a field to its default, or that remove an entry, a variable, a user, or
    /// a private path with its users. Refuses to remove a path's last user.
    public func unset(_ path: String) throws(SettingsEditError) -> [SettingEdit] {
        let path = try editablePath(path)
        switch path {
        case .plain: return try write(nil, at: path.key)
        case .entry(_, let key):
            guard values[key] != nil else { throw missingEntry(key) }
            return try write(nil, at: key)
        case .field(_, let key, let field):
            return try write(.table(try entry(key, mustExist: true).filter { $0.key != field.key }), at: key)
        case .variable(let key, let name):
            var table = try entry(key, mustExist: true)
            let variables = table["env"]?.fields ?? [:]
            guard variables[name] != nil else { throw Self.notFound(path.name, name, among: Array(variables.keys)) }
            table["env"] = .table(variables.filter { $0.key != name })
            return try write(.table(table), at: key)
        case .area(let name): return try area(at: name).removal
        case .users(let name): throw .lastUser(try area(at: name).key.description)
        case .user(let areaPath, let name):
            let area = try area(at: areaPath)
            let users = area.users
            guard users[name] != nil else { throw Self.notFound(path.name, name, among: Array(users.keys)) }
            guard users.count > 1 else { throw .lastUser(area.key.description) }
            return protectedPaths.edits(at: area.path, from: users, to: users.filter { $0.key != name })
        case .entries, .areas: throw Self.groupError(path)
        }
    }

    /// Returns the edits that make `path` private, if it isn't yet, and give `user` the password with this bcrypt hash.
    public func setPassword(hash: String, user: String, protecting path: String) throws(SettingsEditError)
        -> [SettingEdit]
    {
        try setUsers(.table([user: .string(hash)]), of: path, keepingOthers: true)
    }

    /// Returns those of `keys` that ``set(_:to:)`` and ``unset(_:)`` write for `path`.
    public static func keys(_ keys: [SettingKey], at path: String) -> [SettingKey] {
        guard let path = try? SettingPath(path) else { return [] }
        let below: Bool = if case .user = path { false } else { true }
        return keys.filter { $0.description == path.name || below && $0.isCovered(by: [path.key]) }
    }

    /// Returns the private path, or throws if it isn't one.
    func area(at path: String) throws(SettingsEditError) -> ProtectedPaths.Area {
        guard let area = protectedPaths[path] else {
            throw Self.notFound(
                SettingKey(["protect", path]).description, path, among: protectedPaths.areas.map(\.path))
        }
        return area
    }

    /// Returns the error for an app, service or site that the cluster doesn't have.
    func missingEntry(_ key: SettingKey) -> SettingsEditError {
        let names = values.keys.filter { $0.parts.count == 2 && $0.parts[0] == key.parts[0] }.map { $0.parts[1] }
        let path = TOMLNode.string("/" + key.parts[1]).line
        let example = "To add it, run `bramble config set \(key) '{ path = \(path), port = 8000 }'`."
        return Self.notFound(key.description, key.parts[1], among: names, else: key.parts[0] == "app" ? example : nil)
    }

    /// Returns the error for a missing `name`, with the closest of `names` as the advice.
    static func notFound(_ path: String, _ name: String, among names: [String], else advice: String? = nil)
        -> SettingsEditError
    {
        let closest = SpellingSuggester.closestMatch(name, among: names.sorted())
        return .notFound(path, advice: closest.map { "Did you mean \($0)?" } ?? advice)
    }

    private func editablePath(_ text: String) throws(SettingsEditError) -> SettingPath {
        let path = try SettingPath(text)
        if path.key.definition?.scope == .node { throw .nodeSetting(path.name) }
        if file.isOwn(path.key) { throw .ownSetting(path.key.description) }
        return path
    }

    private static func groupError(_ path: SettingPath) -> SettingsEditError {
        .invalidPath(path.name, advice: "Name one of its entries, or use `bramble config edit`.")
    }

    /// Returns the known fields of an entry.
    private func entry(_ key: SettingKey, mustExist: Bool) throws(SettingsEditError) -> [String: TOMLNode] {
        if mustExist, values[key] == nil { throw missingEntry(key) }
        return key.known(values[key])?.fields ?? [:]
    }

    private func replaceEntry(
        _ kind: EntryKind, _ key: SettingKey, with fields: [String: TOMLNode]
    ) throws(SettingsEditError) -> [SettingEdit] {
        var table = PastedSettings.converting(StrayBlanks.removing(from: fields), in: kind.rawValue).filter {
            $0.key != kind.identityField || $0.value != kind.identity(of: key)
        }
        if let name = kind.split(table).unknown.keys.min() {
            let advice = SettingPath.advice(forField: name, of: kind, key)
            throw .invalidPath(SettingKey(key.parts + [name]).description, advice: advice)
        }
        let current = try entry(key, mustExist: false)
        for field in kind.fields where field.isSecret {
            table[field.key] = SecretMask.restoring(table[field.key], from: current[field.key])
        }
        return try write(.table(table), at: key)
    }

    private func setUsers(_ node: TOMLNode, of path: String, keepingOthers: Bool) throws(SettingsEditError)
        -> [SettingEdit]
    {
        let current = protectedPaths[path]?.users ?? [:]
        let node = StrayBlanks.removing(from: node)
        let users = SecretMask.restoring(node, from: .table(current)) ?? node
        do {
            _ = try Configuration.ProtectedArea.parsePath(.string(path))
            _ = try Configuration.ProtectedArea.parseUsers(users)
        } catch {
            throw .invalidValue(error, at: "protect.\(TOMLNode.quoted(path))")
        }
        let edits = protectedPaths.edits(at: path, from: keepingOthers ? [:] : current, to: users.fields ?? [:])
        try validate(edits)
        return edits
    }

    private func write(_ node: TOMLNode?, at key: SettingKey) throws(SettingsEditError) -> [SettingEdit] {
        let edit = SettingEdit(key, to: node.map { key.value($0, replacing: values[key]) })
        if edit.value == values[key], resolved.errors[key] == nil { return [] }
        do {
            try validate([edit])
        } catch {
            guard key == .eabKeyID || key == .eabHMACKey, case .invalid(let problems) = error,
                problems.allSatisfy({ $0.message.hasPrefix("needs") })
            else { throw error }
            let problem = SettingProblem(
                "can only be set or unset together with its \(key == .eabKeyID ? "eab_hmac_key" : "eab_key_id")",
                advice: "Change both at once with `bramble config edit`.")
            throw .invalidValue(problem, at: key.description)
        }
        return edit.value == values[key] ? [] : [edit]
    }

    /// Parses what a user has typed. Text that isn't a TOML value of the expected type counts as a string.
    static func parse(_ text: String, as type: SettingType, for path: SettingPath) throws(SettingsEditError)
        -> TOMLNode
    {
        if let problem = path.key.sizeProblem(of: text) { throw .invalidValue(problem, at: path.name) }
        guard !text.utf8.contains(0) else {
            throw .invalidValue(SettingProblem("can't have a zero byte"), at: path.name)
        }
        // `StrayBlanks` decides about a string, unless the blanks are outside its quotes.
        let isVariable = if case .variable = path { true } else { false }
        let text = isVariable || type == .string && !text.trimmed.hasPrefix("\"") ? text : text.trimmed
        let isNumber = if case .integer = type { true } else { false }
        let mayBeTOML = isNumber || type == .boolean || text.first.map { "\"'[{".contains($0) } == true
        let root = mayBeTOML ? (try? TOMLDocument("value = " + text))?.root : nil
        let node = root?.count == 1 ? root?["value"] : nil
        let string = TOMLNode.string(node?.text ?? text)
        switch type {
        case .boolean, .integer: return node ?? string
        case .string, .choice, .duration, .size: return string
        case .list, .stringOrList:
            if let node, node.elements != nil { return node }
            guard !text.hasPrefix("[") else {
                let problem = SettingProblem("isn't a valid list", advice: "Write it like this: '[\"one\", \"two\"]'.")
                throw .invalidValue(problem, at: path.name)
            }
            return type == .list ? .array(text.isEmpty ? [] : [string]) : string
        case .table, .sections:
            if let node, node.fields != nil { return node }
            let problem = SettingProblem(
                "must be names with values in braces, on one line",
                advice: "Write it like this: '{ name = \"value\" }'.")
            throw .invalidValue(problem, at: path.name)
        }
    }
}
