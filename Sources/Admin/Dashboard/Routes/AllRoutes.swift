internal import ControlAPI

extension Route {
    /// Returns the routes of all areas, and those of the operations' endpoints.
    static func all(for operations: [any ControlOperation.Type]) -> [Route] {
        areas.flatMap { $0 } + operations.flatMap { $0.routes }
    }

    private static let areas: [[Route]] = [
        SiteRoutes.all,
        StatusRoutes.all,
        NodeRoutes.all,
        SettingsRoutes.all,
        SessionRoutes.all, PasswordRoutes.all, TokenRoutes.all,
    ]
}
