internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Wire

/// What a node does with its own PostgreSQL beyond Patroni's work. One task calls it once a second.
struct PostgresAdmin {
    let plan: DataPlan
    let node: NodeID
    let client: EngineClient
    let records: any NodeAccess
    let logger: Logger
    /// The position in the log at which the sizes were last measured.
    private(set) var measured: (position: UInt64?, at: Instant)?
    private(set) var stalledSince: Instant?
    private(set) var firstCall: Instant?

    private static let maxFirstWait = Duration.seconds(60)
    private static let measureInterval = Duration.seconds(30)
    /// How long a replica may be without a stream from a healthy primary.
    private static let maxStall = Duration.seconds(120)

    /// On the primary: makes the apps' databases, and lists all with their sizes.
    mutating func provide(_ apps: [String], in cluster: DataCluster) async throws(DataFailure) {
        let (position, now) = (cluster.servers[node]?.position, MonotonicClock.now())
        // The first commit should already have the guarantee of three copies.
        firstCall = firstCall ?? now
        guard
            cluster.databases != nil || cluster.placement.copies.count < Placement.maxCopies || cluster.isStrict
                || firstCall.map({ $0.duration(to: now) > Self.maxFirstWait }) == true
        else { return }
        let missing = apps.filter { cluster.databases?[$0] == nil }
        let isOutdated =
            measured.map { $0.position != position && $0.at.advanced(by: Self.measureInterval) <= now } ?? true
        guard !missing.isEmpty || isOutdated else { return }
        try await Self.run(
            missing.map { AppDatabase(of: $0).creation(in: plan) }.joined(), in: cluster, client: client,
            records: records)
        measured = (position, now)
    }

    /// On the primary: runs statements, and then updates the list of the databases.
    static func run(_ statements: String, in cluster: DataCluster, client: EngineClient, records: any NodeAccess)
        async throws(DataFailure)
    {
        let sizes = AppDatabase.sizes(in: try await DataHelper.sql(statements + AppDatabase.sizesQuery))
        // First, so that no app can use a database that the records lack.
        await records.setValue(sizes.keys.sorted(), at: DataPlan.databasesKey)
        guard sizes != cluster.databases, let text = try? JSONCoding.string(sizes) else { return }
        try await client.put(text, at: DataCluster.databasesKey, in: cluster)
    }

    /// On a replica: copies the primary again if it has deleted the log that this one needs. Patroni would wait for ever.
    /// Patroni first deletes the old copy, so this needs a primary that can be copied, and evidence that the log is gone.
    mutating func repairReplica(in cluster: DataCluster, primary: IPAddress?) async throws(DataFailure) {
        let (own, now) = (cluster.servers[node], MonotonicClock.now())
        let isStarting: Bool = own?.state == "starting"
        let isBehind: Bool =
            own?.state == "running" && own?.isStreaming == false
            && cluster.lag(of: node) ?? 0 > EngineConfiguration.keptLogBytes
        stalledSince = primary != nil && (isStarting || isBehind) ? stalledSince ?? now : nil
        guard let stalledSince, stalledSince.duration(to: now) > Self.maxStall else { return }
        self.stalledSince = nil
        // A replica reports no position until it is consistent, and a long recovery must not be interrupted.
        if isStarting, try await DataHelper.call("missing-wal").isEmpty { return }
        guard let primary, await PortProbe.run(SocketAddress(ip: primary, port: plan.ports.postgres)) == .open,
            !cluster.servers.values.contains(where: { $0.state == "creating replica" })
        else { return }
        logger.warning("this node's copy of the databases is too far behind, so it copies the primary again")
        try await client.patroni("reinitialize", [:])
    }

    /// On the primary: makes a replica the primary. No commit is lost.
    ///
    /// It names no candidate, because Patroni promotes one without comparing the replicas' logs. If the primary crashes
    /// meanwhile, the other replica may be the only one with a commit.
    func switchOver() async throws(DataFailure) {
        try await client.patroni("switchover", ["leader": .text(EngineAddress.name(of: node))])
    }
}
