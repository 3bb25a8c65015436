internal import Wire

/// Another running node has this node's ID.
struct DuplicateIdentity: Sendable {
    /// How long that is shown, unless it is heard again.
    let expiresAt: Instant
    /// Where it was heard, as far as that is known.
    let source: IPAddress?

    private static let timeout = Duration.seconds(10)

    /// It was heard, perhaps from this address, and before as in `last`.
    init(from source: IPAddress?, after last: DuplicateIdentity?, at now: Instant) {
        expiresAt = now.advanced(by: Self.timeout)
        self.source = source ?? last?.source
    }
}
