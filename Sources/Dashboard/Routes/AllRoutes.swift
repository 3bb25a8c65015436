extension Route {
    /// The routes of all areas.
    static let all: [Route] = areas.flatMap { $0 }

    private static let areas: [[Route]] = [
        StatusRoutes.all,
        NodeRoutes.all, LogRoutes.all,
        TelemetryRoutes.all,
    ]
}
