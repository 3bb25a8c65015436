package import Wire

/// What this node does for an app whose folder follows it.
package enum FolderRole: Equatable, Sendable {
    /// It runs the app.
    case owner(since: Instant)
    /// It doesn't, but a node is about to. Requests should wait.
    case moving
    case standby

    package var isOwner: Bool { if case .owner = self { true } else { false } }
}
