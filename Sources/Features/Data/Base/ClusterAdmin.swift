internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import Wire

/// Asks a node whether it can keep a copy.
struct GetDataSupport: ControlOperation {
    struct Output: Codable, Hashable, Sendable {
        let isReady: Bool
        /// The position of the last checkpoint, for each generation of which it has PostgreSQL's data.
        let checkpoints: [String: UInt64]
        /// Whether it sees a primary, or without databases a majority.
        let seesPrimary: Bool
        /// The earlier generations whose data it keeps, oldest first.
        let kept: [String]?
        var hasRoom = DataHelper.hasRoom
        /// Nil from earlier versions, which ignore a plan's ports.
        var readsPorts: Bool? = true
    }

    static let signature = Signature.flat("data-support", output: ["support"])

    var permissions: [Permission] { [.peers] }
}

extension PeerAccess {
    /// Returns the answers of the present nodes, by node ID. Older versions give none.
    func dataSupport(where isIncluded: (Member) -> Bool = { _ in true }) async -> [(
        node: NodeID, support: GetDataSupport.Output
    )] {
        await broadcast(GetDataSupport(), timeout: PeerLimits.defaultTimeout) { $0.state.isPresent && isIncluded($0) }
            .compactMap { response in
                response.reply.flatMap(GetDataSupport.output(of:)).map { (response.member.id, $0) }
            }
    }
}

/// Changes etcd's members and Patroni's settings as nodes come and go. The ready voter with the lowest ID does that.
struct ClusterAdmin {
    let peers: any PeerAccess
    let client: EngineClient
    let logger: Logger
    /// The runs of the nodes that have said that they can keep a copy.
    private(set) var ready: Set<Session> = []
    /// Only counts while etcd has a majority.
    var bootstrapIdleSince: Instant?

    /// How long a node with a copy may be off, or unable to run it, before a spare one takes its place.
    private static let maxAbsence = Duration.seconds(600)
    /// How long after its start a node may not know all others.
    private static let minUptime = Duration.seconds(5)
    /// Longer than Patroni's `ttl`, so that the state from before a power cut has expired.
    private static let maxBootstrapIdle = Duration.seconds(30)

    /// Makes the next change, if this node is the one to do that.
    mutating func step(in cluster: DataCluster, _ node: NodeSnapshot) async throws(DataFailure) {
        let (present, now) = (node.members.filter(\.state.isPresent), MonotonicClock.now())
        bootstrapIdleSince = cluster.isBootstrapIdle ? bootstrapIdleSince ?? now : nil
        guard cluster.placement.voters.contains(node.session.node), node.hasCurrentSettings,
            node.startedAt.duration(to: now) > Self.minUptime
        else { return }
        ready.formIntersection(present.map(\.session))
        let answers = await peers.dataSupport { [ready] in !ready.contains($0.session) }
        ready.formUnion(
            present.filter { member in answers.contains { $0.node == member.id && $0.support.isReady } }.map(\.session))
        guard cluster.placement.voters.filter(ready.map(\.node).contains).min() == node.session.node else { return }

        let config = EngineConfiguration.shared(
            isStrict: cluster.needsStrictMode || client.plan.startsStrict == true && cluster.databases == nil)
        if config != cluster.patroniConfig {
            try await client.put(config, at: DataCluster.patroniConfigKey, in: cluster)
        }
        // Patroni's claim has no lease. After a power cut, or a lost response to the claim, all would wait for ever.
        if let bootstrapIdleSince, bootstrapIdleSince.duration(to: now) > Self.maxBootstrapIdle {
            logger.warning("the first start of the databases was interrupted, so it begins again")
            try await client.cancelBootstrap(in: cluster)
            self.bootstrapIdleSince = nil
        }
        // A present node may have gone back to a version without engines.
        let overdue = node.knownMembers.filter {
            !ready.contains($0.session) && $0.since.duration(to: now) > Self.maxAbsence
        }
        // A drained node is about to be switched off, and Wi-Fi slows every commit.
        let preferred = present.filter { ready.contains($0.session) }.sorted {
            ($0.info.isDraining ? 1 : 0, $0.info.isOnWiFi ? 1 : 0, $0.id) < (
                $1.info.isDraining ? 1 : 0, $1.info.isOnWiFi ? 1 : 0, $1.id
            )
        }
        guard
            let step = cluster.placement.nextStep(
                known: Set(node.knownMembers.map(\.id)), ready: preferred.map(\.id), overdue: Set(overdue.map(\.id)))
        else { return }
        // etcd refuses a change for some seconds after the last one, or while a member is down or behind.
        if (try? await client.execute(step, in: cluster)) != nil {
            logger.info("the data engines have changed: \(step.text)")
        }
    }
}

extension Placement.Step {
    fileprivate var text: String {
        switch self {
        case .setCopies(let nodes): "the copies are on \(nodes.map(\.short).joined(separator: ", "))"
        case .addLearner(let node): "\(node.short) joins etcd"
        case .promote(let member): "\(member.node.short) votes in etcd"
        case .remove(let member): "\(member.node.short) leaves etcd"
        }
    }
}
