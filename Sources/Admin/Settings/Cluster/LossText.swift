internal import ClusterState

/// Says in plain words what stops working when a setting, or a part of it, is removed.
enum LossText {
    /// Returns sentences without secrets. `lost` is the value, or only the removed part unless `isWhole`.
    static func sentences(for key: SettingKey, losing lost: TOMLNode, isWhole: Bool) -> [String] {
        if let user = key.userName { return ["The user \(user) can no longer open \(key.parts[1])."] }
        guard case .entry(let kind) = key.kind else { return [setting(key, losing: lost, isWhole: isWhole)] }
        let name = key.parts[1]
        if isWhole, let sentence = removal(of: kind, name) { return [sentence] }
        return (lost.fields ?? [:]).sorted { $0.key < $1.key }.map { field, node in
            let subject = "The \(kind.noun) \(name)"
            return switch field {
            case "names" where node != .array([]), "routes", "path": "\(subject) no longer answers at \(list(node))."
            case "env": "\(subject) no longer gets \(HumanFormat.list(node.fields?.keys.sorted() ?? []))."
            default: "\(subject) loses its setting \(field)."
            }
        }
    }

    /// Nil for a site, which is served without its entry, too.
    private static func removal(of kind: EntryKind, _ name: String) -> String? {
        switch kind {
        case .sites: nil
        case .app: "The app \(name) is removed, so visitors no longer reach it."
        case .service: "The service at port \(name) no longer answers at the floating address."
        default: kind.rules?.removal(name)
        }
    }

    private static func setting(_ key: SettingKey, losing lost: TOMLNode, isWhole: Bool) -> String {
        if let text = key.definition?.rules.lossText { return text.replacing("%", with: list(lost)) }
        return switch key.description {
        case "https.names": "HTTPS for \(list(lost)) loses its certificate, so browsers warn visitors there."
        case "floating.addresses" where lost != .array([]):
            "The cluster no longer answers at \(list(lost).replacing("auto", with: "the address from your router"))."
        case "floating.mdns" where lost != .string("off"): "The cluster no longer answers at \(list(lost)).local."
        case "http.port", "https.port": "Your sites no longer answer at port \(lost.line)."
        case "dashboard.port", "dashboard.https_port": "The dashboard no longer answers at port \(lost.line)."
        case "http.trusted_proxies": "Proxies at \(list(lost)) are no longer trusted."
        case "git.build": "Your site is no longer built after a git push."
        case _ where key.isSecret: "The setting \(key) is removed."
        case _ where isWhole:
            "The setting \(key) goes back from \(lost.line) to \(SettingsEditor.display(nil, of: key))."
        default: "The setting \(key) loses \(list(lost))."
        }
    }

    private static func list(_ node: TOMLNode) -> String {
        HumanFormat.list((node.elements ?? [node]).map { $0.text ?? $0.line })
    }
}
