public import ClusterState

extension SettingsEditor {
    /// Returns the edits that make the cluster's settings those in `text`, a TOML document of at most 1 MiB, and notes
    /// for the user. `name` is the file name shown in errors.
    ///
    /// What the text lacks goes back to the default, except for secrets: an app without `env`, a private path without
    /// `users`, a key ID without its HMAC key, and every ``mask`` keep the current ones. Settings with node scope or in
    /// `[node] own`, files, and what this version doesn't know are left alone.
    ///
    /// `original` is the output of ``render(includingDefaults:includingNodeSettings:origin:)`` that a person has edited
    /// into `text`. With it, only what differs between the two is changed.
    public func apply(_ text: String, name: String, editedFrom original: String? = nil) throws(SettingsEditError) -> (
        edits: [SettingEdit], notes: [String]
    ) {
        var document = try Self.parse(document: text, name: name)
        if let original {
            let current = render(includingDefaults: false, includingNodeSettings: false) { _ in nil }
            let root = DocumentMerge.merge(
                from: try Self.parse(document: original, name: name).root, to: document.root,
                into: try Self.parse(document: current, name: name).root)
            document = TOMLDocument(root: root, locator: document.locator)
        }
        let textOwn = SettingPath.ownSettings(in: document.root["node"]?.fields?["own"])
        let isLocal = { (key: SettingKey) in
            key.definition?.scope == .node || file.isOwn(key) || key.isCovered(by: textOwn)
        }
        let root = replacingLines(in: restoringSecrets(in: document.root), where: isLocal)
        let stated = StatedSetting.all(in: root)
        let wanted = stated.filter { !isLocal($0.key) }
        try requireValid(TOMLDocument(root: root, locator: document.locator), name: name, stated, isLocal: isLocal)

        let edits = changes(wanted) + removals(wanted, isLocal: isLocal) + removedAreas(wanted).flatMap(\.removal)
        let errors = check(edits).errors.map { key, problem in
            let location = stated.first { key.isCovered(by: [$0.key]) }?.location
            return problem.moved(toFile: name, line: location.flatMap(document.locator.line), path: problem.path)
        }
        guard errors.isEmpty else { throw .invalid(errors.inLineOrder) }

        var notes: [String] = []
        let ignored = differing(StatedSetting.all(in: document.root).filter { isLocal($0.key) }).map(\.key.description)
        if !ignored.isEmpty {
            notes.append(
                "Settings that belong to one node are ignored: \(ignored.joined(separator: ", ")). "
                    + SettingsEditError.fileAdvice)
        }
        return (edits, notes)
    }

    /// Returns the settings whose value is neither the one in this node's file nor the one that `show` prints.
    private func differing(_ settings: [StatedSetting]) -> [StatedSetting] {
        guard !settings.isEmpty else { return [] }
        var current = StatedSetting.all(in: file.settings.root)
        for defaults in [false, true] {
            let text = render(includingDefaults: defaults, includingNodeSettings: true) { _ in nil }
            if let shown = try? TOMLDocument(text) { current += StatedSetting.all(in: shown.root) }
        }
        return settings.filter { setting in !current.contains { $0.key == setting.key && $0.node == setting.node } }
    }

    private static func parse(document text: String, name: String) throws(SettingsEditError) -> TOMLDocument {
        guard text.utf8.count <= ConfigurationFile.maxSize else {
            let message = "is larger than \(ConfigurationFile.maxSize >> 20) MiB, so it isn't a settings file"
            throw .invalid([ConfigurationProblem(file: name, message: message)])
        }
        do {
            let document = try TOMLDocument(text).normalized
            return TOMLDocument(root: EntryKind.completing(document.root), locator: document.locator)
        } catch {
            throw .invalid([error.problem(in: name)])
        }
    }

    /// Throws the reader's errors, except for those about a setting that doesn't change: it may be skipped already.
    private func requireValid(
        _ document: TOMLDocument, name: String, _ stated: [StatedSetting], isLocal: (SettingKey) -> Bool
    ) throws(SettingsEditError) {
        var seen: Set<SettingKey> = []
        let unchanged = stated.filter { setting in
            let key = setting.key.isProtection ? protectedPaths[setting.key.parts[1]]?.key : nil
            return seen.insert(key ?? setting.key).inserted && (isLocal(setting.key) || isUnchanged(setting))
        }
        let errors = Configuration.read(document, file: name, nodeName: "").problems.errors.filter { problem in
            !unchanged.contains { problem.isAbout($0.location) }
        }
        guard errors.isEmpty else { throw .invalid(errors) }
    }

    private func isUnchanged(_ setting: StatedSetting) -> Bool {
        guard setting.key.isProtection else { return setting.key.isEquivalent(setting.node, to: values[setting.key]) }
        guard let users = protectedPaths[setting.key.parts[1]]?.users else { return false }
        return setting.node == .table(users.isEmpty ? [:] : ["users": .table(users)])
    }

    /// Returns the edits for the settings that the text states.
    private func changes(_ wanted: [StatedSetting]) -> [SettingEdit] {
        let lines = SettingValues(wanted.map { ($0.key, $0.key.canonical($0.node).line) }) { $1 }
        return wanted.flatMap { setting -> [SettingEdit] in
            let key = setting.key
            if key.isProtection {
                let current = protectedPaths[key.parts[1]]?.users ?? [:]
                // Several sections have the same key if their paths differ in blanks.
                let users = wanted.filter { $0.key == key }.reduce(into: [String: TOMLNode]()) {
                    $0.merge($1.users) { $1 }
                }
                return protectedPaths.edits(at: key.parts[1], from: current, to: users)
            }
            guard !isUnchanged(setting) || values[key] == nil && lines.requiresLine(for: key) else { return [] }
            return [SettingEdit(key, to: key.value(setting.node, replacing: values[key]))]
        }
    }

    /// Returns the edits for the plain settings and entries that the text lacks.
    private func removals(_ wanted: [StatedSetting], isLocal: (SettingKey) -> Bool) -> [SettingEdit] {
        let keys = Set(wanted.map(\.key))
        return values.sortedByKey.compactMap { key, value in
            switch key.kind {
            case .protection, .foreign: nil
            case .plain, .entry:
                keys.contains(key) || isLocal(key) || key.known(value) == nil ? nil : SettingEdit(key, to: nil)
            }
        }
    }

    private func removedAreas(_ wanted: [StatedSetting]) -> [ProtectedPaths.Area] {
        let kept = Set(wanted.filter(\.key.isProtection).compactMap { protectedPaths[$0.key.parts[1]]?.path })
        return protectedPaths.areas.filter { !kept.contains($0.path) }
    }

    /// Returns the document with the current secrets in place of those that are masked or left out.
    private func restoringSecrets(in original: [String: TOMLNode]) -> [String: TOMLNode] {
        var root = original
        func restore(_ field: String, in section: String, identifiedBy identity: String, current: (String) -> TOMLNode?)
        {
            guard let elements = root[section]?.elements else { return }
            root[section] = .array(
                elements.map { element in
                    guard var table = element.fields, let node = table[identity] else { return element }
                    let name = node.text ?? node.line
                    table[field] = SecretMask.restoring(table[field], from: current(name))
                    return .table(table)
                })
        }
        for kind in EntryKind.allCases {
            guard let identity = kind.identityField else { continue }
            for field in kind.fields where field.isSecret {
                restore(field.key, in: kind.rawValue, identifiedBy: identity) { name in
                    kind.key(named: name).flatMap { $0.known(values[$0]) }?.fields?[field.key]
                }
            }
        }
        restore("users", in: "protect", identifiedBy: "path") { path in
            protectedPaths[path].flatMap { $0.users.isEmpty ? nil : .table($0.users) }
        }
        for secret in SettingDefinition.secrets {
            guard var fields = root[secret.section]?.fields,
                fields[secret.key] != nil
                    || secret.rules.isSameAccount(fields, { values[SettingKey([secret.section, $0])] })
            else { continue }
            let current = secret.settingKey.known(values[secret.settingKey])
            fields[secret.key] = SecretMask.restoring(fields[secret.key], from: current)
            root[secret.section] = .table(fields)
        }
        return root
    }

    /// Returns the document with this node's current lines in place of the plain settings that the text can't change.
    private func replacingLines(in original: [String: TOMLNode], where isLocal: (SettingKey) -> Bool) -> [String:
        TOMLNode]
    {
        var root = original
        for definition in SettingDefinition.plain where isLocal(definition.settingKey) {
            guard var table = (root[definition.section] ?? .table([:])).fields else { continue }
            let (key, lines) = (definition.settingKey, file.settings.root[definition.section]?.fields)
            let isFromFile = definition.scope == .node || file.isOwn(key)
            for name in definition.fileKeys { table[name] = isFromFile ? lines?[name] : nil }
            if !isFromFile { table[definition.key] = key.known(values[key]) }
            root[definition.section] = .table(table)
        }
        return root
    }
}
