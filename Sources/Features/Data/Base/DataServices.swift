internal import FeatureKit
internal import Settings
internal import Wire

/// What the feature's jobs share on one node.
struct DataServices: Sendable {
    let context: any FeatureContext
    let state: LatestValue<DataState>
    let demand: LatestValue<EngineDemand>
    /// The client of the generation that runs, if one does.
    let client = LockedOptional<EngineClient>()
    let streams: DataStream

    init(_ context: any FeatureContext) {
        var initial = DataState()
        initial.volumes = FolderVolume.stored
        for app in FolderVolume.followers {
            initial.folders[app] = FolderState(
                role: FolderVolume(app: app).isOpen ? .owner(since: .zero) : .standby, follows: true)
        }
        (self.context, state) = (context, LatestValue(initial))
        demand = LatestValue(EngineDemand(apps: context.node.view.configuration.apps))
        streams = DataStream(context, state: state)
    }

    /// Changes a folder's state. A new role takes effect at once.
    func updateFolder(of app: String, _ change: (inout FolderState) -> Void) {
        let role = state.value.folders[app]?.role
        state.update { change(&$0.folders[app, default: FolderState()]) }
        if state.value.folders[app]?.role != role { context.apps.recheck(app) }
    }

    /// Nil until an etcd has answered.
    func leases(of app: String) -> FolderLeases? {
        guard let client = client.value, let cluster = state.value.lastCluster else { return nil }
        return FolderLeases(app: app, client: client, endpoint: cluster.endpoint)
    }
}
