internal import Settings
public import Wire

/// A request of `bramble config`: `{"command":"config","config":{"action":"get","path":"http.port"}}`.
///
/// Requests contain secrets. Never log one, and never repeat its text in an error.
public enum SettingsRequest: Hashable, Sendable {
    /// A settings document that a command has read.
    public struct Document: Hashable, Sendable {
        /// The TOML text, at most 1 MiB.
        public let text: String
        /// The file name for messages.
        public let name: String

        /// Creates a document.
        public init(_ text: String, name: String) { (self.text, self.name) = (text, name) }
    }

    /// Lists the settings in force.
    case show(includingDefaults: Bool, includingNodeSettings: Bool)
    /// Returns one value.
    case get(path: String)
    /// Lists the latest changes.
    case history
    /// Returns what a change did (nil for the latest), or what has changed between it and the change `until`.
    case diff(change: String?, until: String?)
    /// Returns what `apply` would change.
    case dryRun(Document)
    /// Returns the settings that this node would have with this `bramble.toml`, without secrets.
    case preview(Document)
    /// Changes one value.
    case set(path: String, value: String)
    /// Resets or removes one value.
    case unset(path: String)
    /// Makes the settings those in a document. With `original`, only what differs from that text is changed.
    case apply(Document, original: String?)
    /// Makes a path private, and sets the bcrypt hash of one user's password.
    case protect(path: String, user: String, hash: String)
    /// Opens what was private in a release. Nil stands for all paths, the live release and the main site.
    case openPages(path: String?, release: String?, site: HostName?)
    /// Restores the values before a change; nil for the latest one by a person.
    case undo(change: String?)
    /// Confirms the removals that wait on this node.
    case confirm
    /// Returns the table of settings with their values.
    case table
    /// Makes a change that has several edits, or conditions.
    case update(SettingsUpdate)
    /// Keeps a provisional change; nil for the latest one.
    case keep(change: String?)
    /// Gives all nodes the owner's certificate chain and key, as PEM.
    case setCertificate(pem: String)
    /// Lists the cards' SSH keys.
    case sshKeys
    /// Adds the SSH keys in this text, one on each line.
    case addSSHKeys(String)
    /// Removes the SSH key with this fingerprint or comment; with `force`, even if it is the last.
    case removeSSHKey(String, force: Bool)

    /// How long a change may wait for its turn. The daemon refuses it after that.
    public static let maxQueueTime = Duration.seconds(40)

    /// Whether the request may change the settings.
    public var isChange: Bool {
        switch self {
        case .show, .get, .history, .diff, .dryRun, .preview, .sshKeys, .table: false
        case .update(let update): update.dryRun != true
        case .set, .unset, .apply, .protect, .openPages, .undo, .confirm, .keep, .setCertificate, .addSSHKeys,
            .removeSSHKey:
            true
        }
    }

    /// How long a client should wait. A change may wait for its turn, and then be verified and undone in 30 s each.
    public var timeout: Duration { isChange ? Self.maxQueueTime + .seconds(80) : .seconds(15) }
}

// swift-format-ignore: AllPublicDeclarationsHaveDocumentation
extension SettingsRequest: ControlOperation {
    public static let signature = Signature.nested("config", maxLength: Signature.maxLength)

    /// A change is also checked against the rights that each of its settings needs.
    public var permissions: [Permission] { if case .show = self { [.group, .peers] } else { [.group] } }
    public var isWatchable: Bool { self == .history }

    public init(from decoder: any Decoder) throws {
        self = try TypedInput.trimming(SettingsRequestPayload(from: decoder)).request()
    }

    public func encode(to encoder: any Encoder) throws { try SettingsRequestPayload(self).encode(to: encoder) }
}

/// The JSON representation of a `SettingsRequest`, and the validation of its fields.
struct SettingsRequestPayload: Codable {
    var action: String
    var path: String?
    var value: String?
    var user: String?
    var release: String?
    var site: String?
    var text: String?
    var name: String?
    var original: String?
    var change: String?
    var until: String?
    var defaults: Bool?
    var local: Bool?
    var force: Bool?
    var update: SettingsUpdate?

    private static let maxNameLength = 4 << 10
    private static let maxValueLength = 64 << 10
    private static let maxChangeLength = 64

    /// Validates the fields that the action uses, and returns the request.
    func request() throws(Refusal) -> SettingsRequest {
        switch action {
        case "show": return .show(includingDefaults: defaults ?? false, includingNodeSettings: local ?? true)
        case "get": return .get(path: try validPath())
        case "history": return .history
        case "diff":
            guard change != nil || until == nil else { throw Refusal("the \"change\" is missing") }
            return .diff(change: try validChange(change), until: try validChange(until))
        case "dry_run": return .dryRun(try validDocument())
        case "preview": return .preview(try validDocument())
        case "set": return .set(path: try validPath(), value: try validValue())
        case "unset": return .unset(path: try validPath())
        case "apply":
            if original != nil { _ = try require(original, "original", max: ConfigurationFile.maxSize) }
            return .apply(try validDocument(), original: original)
        case "protect":
            return .protect(
                path: try validPath(), user: try require(user, "user", max: Self.maxNameLength), hash: try validValue())
        case "open_pages":
            try RequestArgument.check(release: release)
            return .openPages(
                path: path == nil ? nil : try validPath(), release: release, site: try site.map(RequestArgument.host))
        case "undo": return .undo(change: try validChange(change))
        case "confirm": return .confirm
        case "table": return .table
        case "update":
            guard let update else { throw Refusal("the \"update\" is missing") }
            if let problem = update.problem { throw Refusal(problem) }
            _ = try validChange(update.undo)
            return .update(update)
        case "keep": return .keep(change: try validChange(change))
        case "set_certificate": return .setCertificate(pem: try validValue())
        case "ssh_keys": return .sshKeys
        case "add_ssh_keys": return .addSSHKeys(try validValue())
        case "remove_ssh_key":
            return .removeSSHKey(try require(name, "name", max: Self.maxNameLength), force: force ?? false)
        default:
            throw Refusal(
                "the \"config\" needs an \"action\": show, get, history, diff, dry_run, preview, set, "
                    + "unset, apply, protect, undo, confirm, table, update, keep, set_certificate, ssh_keys, "
                    + "add_ssh_keys, remove_ssh_key or open_pages")
        }
    }

    private func validPath() throws(Refusal) -> String { try require(path, "path", max: Self.maxNameLength) }

    private func validValue() throws(Refusal) -> String { try require(value, "value", max: Self.maxValueLength) }

    private func validChange(_ id: String?) throws(Refusal) -> String? {
        id == nil ? nil : try require(id, "change", max: Self.maxChangeLength)
    }

    private func validDocument() throws(Refusal) -> SettingsRequest.Document {
        SettingsRequest.Document(
            try require(text, "text", max: ConfigurationFile.maxSize),
            name: try require(name ?? "bramble.toml", "name", max: Self.maxNameLength))
    }

    private func require(_ field: String?, _ name: String, max: Int) throws(Refusal) -> String {
        guard let field else { throw Refusal("the \"\(name)\" is missing") }
        guard field.utf8.count <= max else {
            throw Refusal("the \"\(name)\" is longer than \(max) bytes. Nothing was changed")
        }
        return field
    }
}

extension SettingsRequestPayload {
    /// Creates the JSON representation of a request.
    init(_ request: SettingsRequest) {
        switch request {
        case .show(let defaults, let local): self.init(action: "show", defaults: defaults, local: local)
        case .get(let path): self.init(action: "get", path: path)
        case .history: self.init(action: "history")
        case .diff(let change, let until): self.init(action: "diff", change: change, until: until)
        case .dryRun(let document): self.init(action: "dry_run", text: document.text, name: document.name)
        case .preview(let document): self.init(action: "preview", text: document.text, name: document.name)
        case .set(let path, let value): self.init(action: "set", path: path, value: value)
        case .unset(let path): self.init(action: "unset", path: path)
        case .apply(let document, let original):
            self.init(action: "apply", text: document.text, name: document.name, original: original)
        case .protect(let path, let user, let hash): self.init(action: "protect", path: path, value: hash, user: user)
        case .openPages(let path, let release, let site):
            self.init(action: "open_pages", path: path, release: release, site: site?.description)
        case .undo(let change): self.init(action: "undo", change: change)
        case .confirm: self.init(action: "confirm")
        case .table: self.init(action: "table")
        case .update(let update): self.init(action: "update", update: update)
        case .keep(let change): self.init(action: "keep", change: change)
        case .setCertificate(let pem): self.init(action: "set_certificate", value: pem)
        case .sshKeys: self.init(action: "ssh_keys")
        case .addSSHKeys(let text): self.init(action: "add_ssh_keys", value: text)
        case .removeSSHKey(let name, let force): self.init(action: "remove_ssh_key", name: name, force: force)
        }
    }
}
