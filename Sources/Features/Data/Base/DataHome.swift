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

    /// The apps with a database or a folder that follows.
    let apps: [Configuration.App]
    let homes: LinkedHomes?
    /// The apps whose folder this home has.
    private let folderNames: [String]

    init(_ context: any FeatureContext) {
        (apps, homes) = (context.node.view.configuration.apps.filter(\.hasSharedData), context.homes.linked)
        folderNames = context.node.records.folderNames
    }

    func place(of app: Configuration.App) -> Place {
        guard let homes, !homes.others.isEmpty, app.home != homes.own.name else { return .here }
        return homes.others.contains { $0.name == app.home } ? .elsewhere : .open
    }

    func apps(at place: Place) -> [Configuration.App] { apps.filter { self.place(of: $0) == place } }

    func databases(at place: Place) -> [String] { apps(at: place).filter { $0.database != .none }.map(\.name) }

    /// The apps whose folder follows them in this home.
    var usedFolders: [String] {
        (apps(at: .here) + apps(at: .open).filter { folderNames.contains($0.name) }).filter { $0.folder != nil }.map(
            \.name)
    }

    var needsPostgres: Bool { !(databases(at: .here) + databases(at: .open)).isEmpty }
}
