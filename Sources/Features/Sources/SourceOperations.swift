internal import ControlAPI
internal import Settings

/// A request about one source. `GetBuildURL` and `GetHugoChunk` are in `ControlAPI`, because a push sends them.
protocol SourceOperation: ControlOperation {
    /// The source's name.
    var name: String { get set }
}

extension SourceOperation {
    mutating func validate() throws(Refusal) { name = Pasted.name(name) }
}

/// A request about the SSH keys for a source. Its name may also be a repository's address.
protocol SourceKeyOperation: SourceOperation {}

extension SourceKeyOperation {
    var permissions: [Permission] {
        [.daemonUser(otherwise: "Nothing was changed. Only root may manage the SSH keys of sources. Use sudo.")]
    }
}

/// The result of a request about a source, as the API and `--json` have it.
struct SourceReply: Codable, Hashable, Sendable {
    /// For a deployment: the number that ``SourceStatus/finishedRequest`` reaches when it has a result.
    var request: UInt64?
    /// The end of a build's log. Its control characters are escaped.
    var log: String?
    /// The public deploy key, as a line of `authorized_keys`.
    var key: String?
}

/// The output of an operation that changes something.
struct SourceActionReply: Codable, Hashable, Sendable {
    /// What was done.
    var message: String?
    /// The result.
    var source = SourceReply()
}

/// Polls a source now. Nothing is built unless it has changed.
struct PollSource: SourceOperation {
    typealias Output = ActionResult
    static let signature = Signature.nested("source", action: "poll")

    var name: String

    var permissions: [Permission] { [.group, .peers, .homes] }
    var placement: Placement { .worker }
}

/// Builds and publishes the latest commit, even after a rollback or a failure.
struct DeploySource: SourceOperation {
    typealias Output = SourceActionReply
    static let signature = Signature.nested("source", action: "deploy")
    static let endpoints: [Endpoint<Output>] = [
        .init(
            .post, "/api/sources/{name}/deploy", scope: .admin,
            summary: "Starts to build and publish the latest commit, even after a rollback or a failure.",
            query: [.init("force", .boolean, "Whether to publish a site even if it looks incomplete.")],
            response: { $0.source })
    ]

    var name: String
    /// Whether to publish a site even if it looks incomplete.
    var force: Bool?

    var permissions: [Permission] { [.group] }
}

/// Returns the log of the last build.
struct GetBuildLog: SourceOperation {
    typealias Output = SourceReply
    static let signature = Signature.nested("source", action: "log", output: ["source"])

    var name: String

    var permissions: [Permission] { [.group] }
}

/// Returns the log of the last preview that failed.
struct GetPreviewLog: SourceOperation {
    typealias Output = SourceReply
    static let signature = Signature.nested("source", action: "preview_log", output: ["source"])

    var name: String

    var permissions: [Permission] { [.group] }
}

/// Returns the public deploy key, and makes one if there is none.
struct GetDeployKey: SourceKeyOperation {
    typealias Output = SourceReply
    static let signature = Signature.nested("source", action: "key", output: ["source"])
    static let endpoints: [Endpoint<Output>] = [
        .init(
            .post, "/api/sources/{name}/key", scope: .admin,
            summary: "Returns the public deploy key of a repository with SSH, and makes one if there is none.")
    ]

    var name: String
}

/// Replaces the deploy key, and returns the new one.
struct ReplaceDeployKey: SourceKeyOperation {
    typealias Output = SourceReply
    static let signature = Signature.nested("source", action: "new_key", output: ["source"])
    static let endpoints: [Endpoint<Output>] = [
        .init(
            .post, "/api/sources/{name}/key/new", scope: .admin,
            summary: "Replaces the deploy key of a repository with SSH, and returns the new public key.")
    ]

    var name: String
}

/// Forgets the server's SSH host key, so that the next one is accepted.
struct TrustHostKey: SourceKeyOperation {
    typealias Output = SourceActionReply
    static let signature = Signature.nested("source", action: "trust")
    static let endpoints: [Endpoint<Output>] = [
        .init(
            .post, "/api/sources/{name}/trust", scope: .admin,
            summary: "Forgets the SSH host key of the repository's server, so that the next one is accepted.",
            response: { $0.source })
    ]

    var name: String
}

/// Returns the address and the secret of a source's webhook.
struct GetWebhook: SourceOperation {
    typealias Output = WebhookReport
    static let signature = Signature.flat("webhook", output: ["webhook"])
    static let endpoints: [Endpoint<Output>] = [
        .init(
            .get, WebhookRoutes.path, scope: .admin,
            summary: "Returns the address of a source's webhook, and its secret if it has one.")
    ]

    var name: String

    var permissions: [Permission] {
        [.daemonUser(otherwise: "Nothing was changed. Only root may see a webhook's secret. Use sudo.")]
    }
}

extension Refusal {
    /// The refusal of a name that no source has. It omits the name, which may be an address with a password.
    static func unknownSource(among names: [String]) -> Self {
        let advice =
            names.isEmpty
            ? "`bramble source add ADDRESS` adds one" : "There is \(TerminalText.escape(HumanFormat.list(names)))"
        return Self("there is no such source. \(advice)")
    }
}
