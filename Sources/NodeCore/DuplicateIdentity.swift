internal import Wire

/// Another running node has this node's ID.
struct DoubleIdentity: Sendable {
    /// How long that is shown, unless it is heard again.
    let until: Instant
    /// Where it was heard, as far as that is known.
    let source: IPAddress?

    private static let memory = Duration.seconds(10)

    /// It was heard, perhaps from this address, and before as in `last`.
    init(from source: IPAddress?, after last: DoubleIdentity?, at now: Instant) {
        until = now.advanced(by: Self.memory)
        self.source = source ?? last?.source
    }
}
