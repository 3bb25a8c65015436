internal import Settings

/// A `[[registry]]` section: how to reach a registry, and to sign in.
struct RegistrySettings: NamedEntry {
    var name = ""
    /// `HOST[:PORT]`, after `http://` if it has no TLS.
    var server = ""
    var user = ""
    /// It is secret.
    var password = ""

    var usesTLS: Bool { !server.hasPrefix("http://") }
    /// Its name in references.
    var host: String { String(server.trimmingPrefix("http://")) }
    /// `USER:PASSWORD`; empty for an anonymous client.
    var login: String { password.isEmpty ? "" : "\(user):\(password)" }
    var description: String { "\(name): \(server)" + (user.isEmpty ? "" : " as \(user)") }

    /// The row of the settings table.
    static let definition = SettingDefinition.entries(
        "registry", \.registries, fields: fields, [.secret, .reloadable, .credential], read: { read(&$1) },
        removal: { "The registry \($0) is removed, so its private images can no longer be downloaded." },
        help: "the login for [private images](images.md#private-images)",
        comment: "The login for a registry that has private container images.\n"
    )
    .onlyForRoot("A registry's server decides who gets its password, so only root may change it.")

    private static let fields: [SectionField<Self>] = [
        SectionField(
            "name", \.name, .string(Configuration.App.parseName), isRequired: true, example: "\"github\"",
            help: "what you call it: lowercase letters, digits and hyphens"),
        SectionField(
            "server", \.server, .string(parseServer), isRequired: true, example: "\"ghcr.io\"",
            help: "its host, as in the names of its images: `\"docker.io\"`. Without TLS: `\"http://nas.local:5000\"`"),
        SectionField("user", \.user, .string(SettingParser.token), example: "\"you\"", help: "your name there"),
        SectionField(
            "password", \.password, .string(SettingParser.token), isSecret: true,
            help: "your password or token. It is secret, and at most 2 KB"),
    ]

    private static func parseServer(_ node: TOMLNode) throws(SettingProblem) -> String {
        let text = try SettingParser.string(node)
        let name = text.trimmingPrefix("http://").trimmingPrefix("https://").prefix { $0 != "/" }
        guard let host = ImageReference.registry(String(name)) else {
            throw SettingProblem("must be the host of a registry, such as \"ghcr.io\"")
        }
        return (text.hasPrefix("http://") ? "http://" : "") + host
    }

    private static func read(_ reader: inout SettingReader) -> [Self] {
        var registries: [Self] = []
        reader.forEachArrayTable("registry", keys: fields.map(\.field.key)) { reader, section in
            let registry = reader.read(fields, in: section, defaults: Self())
            defer { registries.append(registry) }
            guard !reader.hasErrors(in: section + ".") else { return }
            if registries.contains(where: { $0.name == registry.name || $0.host == registry.host }) {
                let problem = SettingProblem("has the name or the server of another one", advice: "Remove one of them.")
                reader.report("\(section).server", nil, problem)
            }
            if registry.user.isEmpty, !registry.password.isEmpty {
                reader.report("\(section).user", nil, SettingProblem("is missing", advice: "A password needs a user."))
            }
        }
        return registries
    }
}

extension Configuration {
    /// Each `[[registry]]`.
    var registries: [RegistrySettings] {
        get { self[feature: "registry", default: []] }
        set { self[feature: "registry", default: []] = newValue }
    }

    /// The settings for the registry of an image. Without any, it is asked anonymously, over HTTPS.
    func registry(of image: ImageReference?) -> RegistrySettings {
        registries.first { $0.host == image?.registry } ?? RegistrySettings()
    }
}
