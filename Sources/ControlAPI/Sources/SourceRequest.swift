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
        /// Forgets the server's SSH host key, so that the next one is accepted.
        case trust
    }

    /// What to do.
    public var action: Action
    /// The source's name. For `key` and `trust`, it may be a repository's address.
    public var name: String

    /// Creates a request.
    public init(_ action: Action, name: String) { (self.action, self.name) = (action, name) }
}

/// The result of a ``SourceRequest``.
public struct SourceReply: Codable, Hashable, Sendable {
    /// For `deploy`: the value that ``SourceStatus/finishedRequest`` has once the deployment has ended.
    public var request: String?
    /// The end of a build's log. Its control characters are escaped.
    public var log: String?
    /// The public deploy key, as a line of `authorized_keys`.
    public var key: String?

    /// Creates a reply.
    public init(request: String? = nil, log: String? = nil, key: String? = nil) {
        (self.request, self.log, self.key) = (request, log, key)
    }
}
