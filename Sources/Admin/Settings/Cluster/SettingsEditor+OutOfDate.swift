internal import ClusterState

extension SettingsEditor {
    /// Returns a warning for each line of this node's file whose value isn't the cluster's, with the value in force.
    public func outOfDateLines() -> [ConfigurationProblem] {
        let locator = KeyLocator(file.text ?? "")
        let settings = file.settings.clusterScoped.filter { !file.isOwn($0.key) }
        return settings.flatMap(differences).map { location, message in
            ConfigurationProblem(
                .warning, file: file.settings.name, line: locator.line(of: location), path: location,
                message: "is out of date: " + message, advice: "The cluster's settings are in force, not this line.")
        }.inLineOrder
    }

    private func differences(_ setting: StatedSetting) -> [(location: String, message: String)] {
        let (key, location) = (setting.key, setting.location)
        if key.isProtection {
            guard let users = protectedPaths[key.parts[1]]?.users else {
                return [(location, "\(TOMLNode.quoted(key.parts[1])) isn't private in the cluster")]
            }
            return setting.users.sorted { $0.key < $1.key }.filter { users[$0.key] != $0.value }.map { name, _ in
                let what = users[name] == nil ? "no user" : "another password for"
                return (location + ".users", "the cluster has \(what) \(TOMLNode.quoted(name))")
            }
        }
        guard !key.isEquivalent(setting.node, to: values[key]) else { return [] }
        let inForce = maskedValueInForce(key)
        guard case .entry(let kind) = key.kind else {
            let text = (inForce ?? key.definition?.defaultNode)?.line ?? "none"
            return [(location, "the cluster has " + (inForce == SecretMask.node ? "another secret" : text))]
        }
        guard let shown = inForce?.fields, let current = key.known(values[key])?.fields else {
            return [(location, "the cluster has no \(key) in force")]
        }
        let stated = key.canonical(setting.node).fields ?? [:]
        return kind.fields.filter { setting.node.fields?[$0.key] != nil && stated[$0.key] != current[$0.key] }.map {
            field in
            let text = shown[field.key].map { field.isSecret ? "other secrets" : $0.line } ?? field.defaultValue
            return ("\(location).\(field.key)", "the cluster has " + (text ?? field.defaultDescription ?? "none"))
        }
    }
}
