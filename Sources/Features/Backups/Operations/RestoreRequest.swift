/// A request of `bramble restore`. The file itself is uploaded first; see ``RestoreUpload``.
public struct RestoreRequest: Codable, Hashable, Sendable {
    /// What to do.
    public enum Action: String, Codable, Hashable, Sendable, CaseIterable {
        /// Returns what restoring the staged file with `options` would do.
        case preview
        /// Starts restoring the staged file. Poll `progress` for the result.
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
    public var action: Action
    /// The staged file, from ``RestorePreview/id``.
    public var id: String?
    /// The user's choices.
    public var options: RestoreOptions?

    /// Creates a request.
    public init(_ action: Action, id: String? = nil, options: RestoreOptions? = nil) {
        (self.action, self.id, self.options) = (action, id, options)
    }
}

/// The user's choices for a restore.
public struct RestoreOptions: Codable, Hashable, Sendable {
    /// Whether to restore tokens, passwords, keys, certificates and links. Nil does so only in a blank cluster.
    public var credentials: Bool?
    /// Whether to restore the apps' state folders. Nil does so only in a blank cluster.
    public var appState: Bool?
    /// For a node of the backup, by name or ID: the node that gets its apps' state, ``wait`` or ``drop``.
    public var nodes: [String: String]?
    /// Whether the settings that were added after the backup stay. With nil, a restore removes them, except for those
    /// that wait for the confirmation.
    public var keepAdded: Bool?

    /// The choice that keeps a node's state for a node that joins later.
    public static let wait = "wait"
    /// The choice that doesn't restore a node's state.
    public static let drop = "drop"

    enum CodingKeys: String, CodingKey {
        case credentials, nodes
        case appState = "app_state"
        case keepAdded = "keep_added"
    }

    /// Creates the options.
    public init(credentials: Bool? = nil, appState: Bool? = nil, nodes: [String: String]? = nil, keepAdded: Bool? = nil)
    {
        (self.credentials, self.appState, self.nodes, self.keepAdded) = (credentials, appState, nodes, keepAdded)
    }
}

/// The line that starts an upload on the publish socket. The file's descriptor comes with it, and the answer is a
/// ``ControlReply`` with ``RestoreReport/id``.
public struct RestoreUpload: Codable, Hashable, Sendable {
    /// The recovery key, which is a secret; empty for a plain tar, or to try the cluster's own key.
    public var key: String

    enum CodingKeys: String, CodingKey {
        case key = "restore_key"
    }

    /// Creates the line.
    public init(key: String) { self.key = key }
}

// swift-format-ignore: AllPublicDeclarationsHaveDocumentation
extension RestoreRequest: ControlOperation {
    public static let signature = Signature.nested("restore")

    public var permissions: [Permission] { [.restores] }
    public var persistence: Persistence { action == .assign ? .records : .none }
}
