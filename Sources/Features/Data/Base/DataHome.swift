internal import FeatureKit
internal import HomeRecords
internal import Settings

/// Says which apps have their data in this home. The settings are the same in all homes, so each app names its own.
struct DataHome {
    enum Place: Equatable {
        case here
        case elsewhere
        /// Homes are linked, and the app names none of them.
        case open
    }

    let apps: [Configuration.App]
    let homes: LinkedHomes?

    init(_ context: any FeatureContext) {
        self.init(apps: context.node.view.configuration.apps, homes: context.homes.linked)
    }

    init(apps: [Configuration.App], homes: LinkedHomes?) {
        (self.apps, self.homes) = (apps.filter { $0.database != .none }, homes)
    }

    func place(of app: Configuration.App) -> Place {
        guard let homes, !homes.others.isEmpty, app.home != homes.own.name else { return .here }
        return homes.others.contains { $0.name == app.home } ? .elsewhere : .open
    }

    func names(at place: Place) -> [String] { apps.filter { self.place(of: $0) == place }.map(\.name) }

    var ownApps: [String] { names(at: .here) }
}
