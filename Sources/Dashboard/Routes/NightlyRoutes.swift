internal import ControlAPI

/// The nightly backup. `[backup]` has its settings, and the status has its state.
enum NightlyRoutes {
    /// A backup that has been asked for.
    struct Started: Codable, Sendable {
        /// It has ended when `backup.attempts` in the status has reached this value.
        let attempt: UInt64
    }

    static let all: [Route] = [
        Route(
            .post, "/api/backups", scope: .admin, summary: "Starts a backup, as `bramble backup now` does.",
            returns: Started.self
        ) { call in Started(attempt: try await call.send(.nightly(NightlyRequest(.now)), for: \.nightly?.attempt)) },
        Route(
            .get, "/api/backups", scope: .admin,
            summary: "Lists the backups on the stick, in the folder or the bucket.",
            query: [.init("from", .string, "`stick`, `folder` or `bucket`. Default: where backups go, or the stick.")],
            returns: NightlyListing.self
        ) { call in try await call.send(.nightly(NightlyRequest(.list, place: place(call))), for: \.nightly?.listing) },
    ]

    private static func place(_ call: Call) throws(APIError) -> NightlyRequest.Place? {
        guard let text = call.string("from") else { return nil }
        guard let place = NightlyRequest.Place(rawValue: text) else {
            throw .invalid("\"from\" must be stick, folder or bucket.")
        }
        return place
    }
}
