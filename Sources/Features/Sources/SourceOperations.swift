internal import FoundationEssentials
internal import Settings

/// A request of `bramble source`, or of a webhook. Any node can handle it.
public struct SourceRequest: Codable, Hashable, Sendable {
    /// What to do.
    public enum Action: String, CaseIterable, Codable, Hashable, Sendable {
        /// Polls the source now. Nothing is built unless it has changed.
        case poll
        /// Builds and publishes the latest commit, even after a rollback or a failure.
        case deploy
        /// Returns the log of the last build.
        case log
        /// Returns the log of the last preview that failed.
        case previewLog = "preview_log"
        /// Returns the public deploy key, and makes one if there is none.
        case key
        /// Replaces the deploy key, and returns the new one.
        case newKey = "new_key"
        /// Forgets the server's SSH host key, so that the next one is accepted.
        case trust
        /// For a push: returns the `URL` for a build as its message. The name is a host, or empty for the main site.
        case url
        /// For a push: returns a part of Hugo's archive, which may be downloaded first. The name is the version.
        case hugo
    }

    /// What to do.
    public var action: Action
    /// The source's name. For the actions on keys, it may be a repository's address.
    public var name: String
    /// Whether `deploy` publishes a site even if it looks incomplete.
    public var force: Bool?
    /// Where the part for `hugo` starts.
    public var offset: Int?

    /// Creates a request.
    public init(_ action: Action, name: String) { (self.action, self.name) = (action, name) }

    /// The error for a name that no source has. It omits the name, which may be an address with a password.
    public static func unknownNameMessage(among names: [String]) -> String {
        "there is no such source. "
            + (names.isEmpty
                ? "`bramble source add ADDRESS` adds one" : "There is \(TerminalText.escape(HumanFormat.list(names)))")
    }
}

extension ControlReply {
    /// The result of ``SourceRequest/Action/hugo``, which the message has in Base64.
    public var bytes: [UInt8] {
        get { Array(Data(base64Encoded: message ?? "") ?? Data()) }
        set { message = Data(newValue).base64EncodedString() }
    }
}

/// The result of a ``SourceRequest``.
public struct SourceReply: Codable, Hashable, Sendable {
    /// For `deploy`: the number that ``SourceStatus/finishedRequest`` reaches when the deployment has a result.
    public var request: UInt64?
    /// The end of a build's log. Its control characters are escaped.
    public var log: String?
    /// The public deploy key, as a line of `authorized_keys`.
    public var key: String?

    /// Creates a reply.
    public init(request: UInt64? = nil, log: String? = nil, key: String? = nil) {
        (self.request, self.log, self.key) = (request, log, key)
    }
}

// swift-format-ignore: AllPublicDeclarationsHaveDocumentation
extension SourceRequest: ControlOperation {
    public static let signature = Signature.nested("source")

    public var permissions: [Permission] {
        switch action {
        case .poll: [.group, .peers, .homes]
        case .deploy, .log, .previewLog, .url, .hugo: [.group]
        case .key, .newKey, .trust:
            [.daemonUser(otherwise: "Nothing was changed. Only root may manage the SSH keys of sources. Use sudo.")]
        }
    }

    public var placement: Placement { action == .poll ? .worker : .receiver }
}

/// Returns the address and the secret of a source's webhook.
package struct GetWebhook: ControlOperation {
    package typealias Output = WebhookReport
    package static let signature = Signature.flat("webhook", output: ["webhook"])

    /// The source.
    package var name: String

    package init(name: String) { self.name = name }

    package var permissions: [Permission] {
        [.daemonUser(otherwise: "Nothing was changed. Only root may see a webhook's secret. Use sudo.")]
    }
}
