internal import Wire

/// A recent sighting of another running node with this node's ID.
struct DuplicateIdentity: Sendable {
    /// When the sighting expires unless it is repeated.
    let expiresAt: Instant
    /// The other node's address, if known.
    let source: IPAddress?

    private static let timeout = Duration.seconds(10)

    /// Records a sighting. Keeps the address from `last` if `source` is nil.
    init(from source: IPAddress?, after last: DuplicateIdentity?, at now: Instant) {
        expiresAt = now.advanced(by: Self.timeout)
        self.source = source ?? last?.source
    }
}
