internal import ControlAPI

/// A user's request about updates of the cards' system. Any node answers it within seconds, and the output already
/// shows the change.
protocol UpdateOperation: ControlOperation<UpdateStatus> {}

extension UpdateOperation {
    var permissions: [Permission] { [.updates] }
    var persistence: Persistence { .records }
}

/// A request that starts a rollout.
protocol RolloutOperation: UpdateOperation {
    /// Whether the last healthy node may go out of service without the question.
    var allowsDowntime: Bool? { get set }
}

/// Returns the status.
struct GetUpdateStatus: UpdateOperation {
    typealias Output = UpdateStatus
    static let signature = Signature.update("status")
    static let endpoints: [Endpoint<Output>] = [
        .init(
            .get, "/api/update", scope: .read,
            summary: "Returns each node's system, the running or latest update, and the blocked versions.")
    ]

    var permissions: [Permission] { [.group] }
    var isWatchable: Bool { true }
    var persistence: Persistence { .none }
}

/// Starts an update to the stored bundle `digest`, or to the bundle at `url`. With neither, it installs
/// `UpdateStatus.available`. A download continues in the background. Its route takes a body, and is in `UpdateRoutes`.
struct StartUpdate: RolloutOperation {
    typealias Output = UpdateStatus
    static let signature = Signature.update("start")
    /// The maximum length of `url` in bytes.
    static let maxURLLength = 2048

    /// The SHA-256 of a bundle, as 64 lowercase hexadecimal digits.
    var digest: String?
    /// The `http` or `https` URL of a bundle. It can contain a secret.
    var url: String?
    var allowsDowntime: Bool?
    /// Whether to lift a block of the bundle's version.
    var retries: Bool?

    enum CodingKeys: String, CodingKey {
        case digest, url
        case allowsDowntime = "allow_downtime"
        case retries = "retry"
    }

    func validate() throws(Refusal) { if let problem { throw Refusal(problem) } }

    /// Whether `text` begins like the URL of a bundle, as opposed to a path.
    static func isURL(_ text: String) -> Bool {
        ["http://", "https://"].contains { text.prefix(8).lowercased().hasPrefix($0) }
    }

    /// Why the request is invalid; nil if it is valid.
    var problem: String? {
        if let digest, digest.utf8.count != 64 || !digest.allSatisfy("0123456789abcdef".contains) {
            return "the \"digest\" must be a SHA-256: 64 hexadecimal digits in lower case"
        }
        guard let url else { return nil }
        guard digest == nil else { return "give either a \"digest\" or a \"url\"" }
        guard url.utf8.count <= Self.maxURLLength else { return "the URL is longer than \(Self.maxURLLength) bytes" }
        guard Self.isURL(url), url.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            return "the URL must begin with https:// or http://, and have only ASCII characters and no spaces"
        }
        return Self.mistake(inName: String(url.prefix { $0 != "?" && $0 != "#" }))
    }

    /// Why a file with this name can't be a bundle, if it is one of the other files of a release.
    static func mistake(inName name: String) -> String? {
        let (name, advice) = (name.lowercased(), "An update is a file whose name ends in .raucb")
        if name.hasSuffix(".deb") { return "that's a package, which apt installs. \(advice)" }
        if name.hasSuffix(".img") || name.hasSuffix(".img.xz") {
            return "that's an image for flashing a card. \(advice)"
        }
        return name.hasSuffix(".json") ? "that's a list of updates, for the setting update.from. \(advice)" : nil
    }
}

/// Answers the question of the state `asking` with yes.
struct ContinueUpdate: UpdateOperation {
    typealias Output = UpdateStatus
    static let signature = Signature.update("continue")
    static let endpoints: [Endpoint<Output>] = [
        .init(
            .post, "/api/update/continue", scope: .admin,
            summary: "Lets an update in the state \"asking\" take the last healthy node out of service.")
    ]
}

/// Stops the download or the rollout.
struct CancelUpdate: UpdateOperation {
    typealias Output = UpdateStatus
    static let signature = Signature.update("cancel")
    static let endpoints: [Endpoint<Output>] = [
        .init(.post, "/api/update/cancel", scope: .admin, summary: "Stops the running update.")
    ]
}

/// Starts the other slot on the nodes, one after the other, and blocks the version that they leave.
struct RollBackUpdate: RolloutOperation {
    typealias Output = UpdateStatus
    static let signature = Signature.update("rollback")
    static let endpoints: [Endpoint<Output>] = [
        .init(
            .post, "/api/update/rollback", scope: .admin,
            summary: "Starts the previous system on one node after the other, and blocks the present version.",
            query: [.allowDowntime])
    ]

    var allowsDowntime: Bool?
    /// Whether to start a version that may show closed pages.
    var force: Bool?

    enum CodingKeys: String, CodingKey {
        case force
        case allowsDowntime = "allow_downtime"
    }
}

extension Signature {
    fileprivate static func update(_ action: String) -> Self {
        .nested("update", action: action, output: ["update", "status"])
    }
}

extension QueryParameter {
    static let allowDowntime = Self(
        "allow_downtime", .boolean, "Don't ask before the last healthy node goes out of service.")
}

extension Permission {
    /// Who may hand over a bundle or control an update.
    static let updates = daemonUser(
        otherwise: "Nothing was changed. An update restarts the nodes, so this needs root. Use sudo.")
}
