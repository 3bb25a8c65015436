internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import HomeRecords
internal import Settings

/// Writes this home's name into the settings of apps whose data has no home yet, or a renamed one.
///
/// A home claims what it has data for. A new app goes to the home that works for all, unless a silent one may have it.
struct HomeClaimJob: Job {
    let context: any FeatureContext

    /// The number of seconds for which the other homes may claim first.
    private static let delay = 10

    func isEnabled(in configuration: Configuration) -> Bool {
        configuration.apps.contains(where: \.hasSharedData)
    }

    func work() async {
        var seconds = 0
        while await sleepUnlessCancelled(.seconds(1)) {
            let (home, homes) = (DataHome(context), context.homes)
            let (open, records) = (home.apps(at: .open), context.node.records)
            let stored = records.databaseNames + records.folderNames
            guard let linked = homes.linked, homes.followerRule == nil else { continue }
            let isWorkingHome =
                homes.otherWorkingHome(in: context.node.records) == nil
                && linked.others.allSatisfy { $0.followsOnly || homes.caughtUp.value.contains($0.id) }
            seconds = open.isEmpty || !isWorkingHome ? 0 : seconds + 1
            for app in open
            where seconds > Self.delay && app.home.isEmpty || stored.contains(app.name) {
                _ = await context.operations.execute(
                    SettingsRequest.set(path: "app.\(app.name).home", value: linked.own.name), as: .root)
            }
        }
    }
}
