internal import ControlAPI
internal import Dashboard

/// The nightly backup. `[backup]` has its settings, and the status has its state.
enum NightlyRoutes {
    /// A backup that has been asked for.
    struct Started: Codable, Sendable {
        /// It has ended when `backup.attempts` in the status has reached this value.
        let attempt: UInt64
    }

    private static let from = QueryParameter(
        "from", .string, "`stick`, `folder` or `bucket`. Default: where backups go, or else the stick.")

    static let all: [Route] = [
        Route(
            .post, "/api/backups", scope: .admin, summary: "Starts a backup, as `bramble backup now` does.",
            returns: Started.self
        ) { call in Started(attempt: try await call.send(NightlyRequest(.now), for: \.nightly?.attempt)) },
        Route(
            .get, "/api/backups", scope: .admin,
            summary: "Lists the backups on the stick, in the folder or the bucket.",
            query: [from],
            returns: NightlyListing.self
        ) { call in try await call.send(NightlyRequest(.list, place: place(call)), for: \.nightly?.listing) },
        Route(
            .post, "/api/backups/{name}/restore", scope: .admin,
            summary:
                "Verifies a listed backup, with its key in the header \(RestoreRoutes.keyHeader), and returns what "
                + "restoring it would do. Nothing changes yet.",
            query: [from], returns: RestorePreview.self
        ) { call in
            var request = NightlyRequest(.stage, place: try place(call), name: try call.required("name"))
            (request.key, request.isFromDashboard) = (call.header(RestoreRoutes.keyHeader), true)
            let id = try await call.send(request, for: \.restore?.id)
            return try await RestoreRoutes.preview(id, RestoreOptions(), call)
        },
    ]

    private static func place(_ call: Call) throws(APIError) -> NightlyRequest.Place? {
        guard let text = call.string("from") else { return nil }
        guard let place = NightlyRequest.Place(rawValue: text) else {
            throw .invalid("\"from\" must be stick, folder or bucket.")
        }
        return place
    }
}
