internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Wire

/// Gets a node ready while there is no plan. The ready node with the lowest ID then writes the first one.
struct DataFounder {
    let context: any FeatureContext
    let state: LatestValue<DataState>

    /// How long the others may take to install the engines, so that the first commit already has all its copies.
    private static let maxWait = Duration.seconds(60)

    /// Runs until the task is cancelled.
    func run() async {
        let store = EngineStore(context: context)
        var (engines, readySince) = (LocalEngines(store: store, logger: context.logger), Instant?.none)
        await context.repeatTask("engines", state) { node throws(DataFailure) in
            guard node.hasCurrentSettings, !node.hasUnsyncedPeers, let major = store.newestMajor,
                try await engines.prepare(major: major, plan: nil, state) != nil
            else { return }
            let (answers, now) = (await context.peers.dataSupport(), MonotonicClock.now())
            let ready = answers.filter(\.support.isReady).map(\.node)
            readySince = readySince ?? now
            // A node with data brings its own plan back. And an absent majority may have one.
            guard ready.min() == node.session.node, answers.allSatisfy(\.support.checkpoints.isEmpty), node.hasMajority,
                ready.count == answers.count || readySince.map({ $0.duration(to: now) > Self.maxWait }) == true,
                context.node.records.dataPlan == nil
            else { return }
            let plan = DataPlan(founder: node.session.node, major: major, for: answers.map(\.support))
            await context.node.setValue(plan, at: DataPlan.key)
        }
    }
}

extension NodeSnapshot {
    var hasMajority: Bool { 2 * members.count(where: \.state.isPresent) > knownMembers.count }
}
