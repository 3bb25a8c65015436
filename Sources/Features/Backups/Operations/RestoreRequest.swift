internal import ControlAPI

/// A request of `bramble restore`. The file itself is uploaded first; see `RestoreUpload`.
struct RestoreRequest: Codable, Hashable, Sendable {
    /// What to do.
    enum Action: String, Codable, Hashable, Sendable, CaseIterable {
        /// Returns what restoring the staged file with `options` would do.
        case preview
        /// Starts restoring the staged file. Watch `progress` for the result.
        case apply
        /// Returns how far the restore of the staged file is.
        case progress
        /// Deletes the staged file.
        case discard
        /// Returns what is left to do after a restore.
        case status
        /// Puts in force what waits for the confirmation.
        case confirm
        /// Drops what waits for the confirmation.
        case cancel
        /// Gives the apps' state that waits to the nodes in `options.nodes`.
        case assign
    }

    /// What to do.
    var action: Action
    /// The staged file, from `RestorePreview.id`.
    var id: String?
    /// The user's choices.
    var options: RestoreOptions?

    /// Creates a request.
    init(_ action: Action, id: String? = nil, options: RestoreOptions? = nil) {
        (self.action, self.id, self.options) = (action, id, options)
    }
}

/// The user's choices for a restore.
struct RestoreOptions: Codable, Hashable, Sendable {
    /// Whether to restore tokens, passwords, keys, certificates and links. Nil does so only in a blank cluster.
    var credentials: Bool?
    /// Whether to restore the apps' state folders. Nil does so only in a blank cluster.
    var appState: Bool?
    /// For a node of the backup, by name or ID: the node that gets its apps' state, `wait` or `drop`.
    var nodes: [String: String]?
    /// Whether the settings that were added after the backup stay. With nil, a restore removes them, except for those
    /// that wait for the confirmation.
    var keepAdded: Bool?

    /// The choice that keeps a node's state for a node that joins later.
    static let wait = "wait"
    /// The choice that doesn't restore a node's state.
    static let drop = "drop"

    enum CodingKeys: String, CodingKey {
        case credentials, nodes
        case appState = "app_state"
        case keepAdded = "keep_added"
    }
}

/// The line that starts an upload on the publish socket. The file's descriptor comes with it, and the answer is
/// like that to a `RestoreRequest`, with `RestoreReport.id`.
struct RestoreUpload: Codable, Hashable, Sendable {
    /// The recovery key, which is a secret; empty for a plain tar, or to try the cluster's own key.
    var key: String

    enum CodingKeys: String, CodingKey {
        case key = "restore_key"
    }
}

extension RestoreRequest: ControlOperation {
    /// An action has a report, or only the message of its reply.
    struct Output: OutputWithReply, Codable, Hashable {
        var restore: RestoreReport?
        var reply = ControlReply.success()

        enum CodingKeys: CodingKey { case restore }
    }

    static let signature = Signature.nested("restore")

    var permissions: [Permission] { [.restores] }
    var isWatchable: Bool { action == .progress }
    var persistence: Persistence { action == .assign ? .records : .none }
}
