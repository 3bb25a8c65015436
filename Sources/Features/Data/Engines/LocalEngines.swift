internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Releases
internal import Settings
internal import Wire

/// Keeps this node's etcd and Patroni in step with the plan and with what etcd says. One task calls it once a second.
///
/// The engines are units of their own, so they run on while the daemon restarts.
struct LocalEngines {
    /// What one round is based on.
    struct Inputs {
        let plan: DataPlan
        let node: NodeID
        let addresses: [NodeID: IPAddress]
        /// Nil without a majority.
        let cluster: DataCluster?
        let credentials: DataCredentials
        /// Whether the records say that an etcd of this generation has run.
        let isFounded: Bool
        let runsPostgres: Bool
        /// Whether this node is in service, and has room.
        let isPreferred: Bool
        /// Whether this node's etcd answers.
        let isEtcdUp: Bool
    }

    private let store: EngineStore
    private let logger: Logger
    /// What the helper has last said; nil after a change.
    private var status: (value: DataHelper.Status, at: Instant)?
    private var written: [String: String] = [:]
    /// The newest engines that are installed.
    private var newest: EngineStore.Local?
    private var etcdDownSince: Instant?
    /// Whether PostgreSQL runs with earlier engines, and may restart once it isn't the primary.
    private(set) var awaitsHandover = false

    /// For etcd's and PostgreSQL's logs, and an empty database.
    static let minSpace: UInt64 = 600_000_000
    private static let minMemory: UInt64 = 150_000_000

    init(store: EngineStore, logger: Logger) { (self.store, self.logger) = (store, logger) }

    /// Asks the helper, unless nothing has changed in the last minute.
    private mutating func currentStatus() async throws(DataFailure) -> DataHelper.Status {
        if let status, MonotonicClock.now() < status.at.advanced(by: .seconds(60)) { return status.value }
        let value = try await DataHelper.status()
        status = (value, MonotonicClock.now())
        return value
    }

    /// Installs the engines of a major version, and says in `state` whether this node can keep a copy. Returns nil while
    /// it must not start them.
    mutating func prepare(major: Int, plan: DataPlan?, _ state: LatestValue<DataState>) async throws(DataFailure)
        -> EngineStore.Local?
    {
        let status = try await currentStatus()
        state.update { ($0.checkpoints, $0.isReady) = (status.checkpoints, $0.isReady && newest != nil) }
        // The record was lost, or has gone back to an earlier generation.
        if let own = status.plan, plan.map({ $0.secret == own.secret && $0.number < own.number }) ?? true {
            state.update { $0.adopt(own) }
            return nil
        }
        guard let engines = try await install(major: major) else { return nil }
        state.update { $0.hasEngines = true }
        let generations = [plan?.generation, plan?.parent, plan?.previous?.generation].compactMap { $0 }
        let hasCopy = generations.contains {
            status.hasData(of: .postgres, in: $0) || status.hasData(of: .etcd, in: $0)
        }
        if !state.value.isReady, status.running.isEmpty, !hasCopy {
            try requireResources()
        }
        state.update { $0.isReady = true }
        return engines
    }

    /// Throws if this node lacks the room or the memory for a new copy.
    private func requireResources() throws(DataFailure) {
        if let free = Directory.freeBytes(in: DataHelper.folder), free < Self.minSpace {
            throw DataFailure(
                "A copy of the apps' data needs \(HumanFormat.size(Self.minSpace)), but only \(HumanFormat.size(free)) is free. Free some space."
            )
        }
        if let free = SystemMemory.read()?.available, free < Self.minMemory {
            throw DataFailure(
                "A copy of the apps' data needs \(HumanFormat.size(Self.minMemory)) of memory, but only \(HumanFormat.size(free)) is free. Stop an app, or lower its memory."
            )
        }
    }

    private mutating func install(major: Int) async throws(DataFailure) -> EngineStore.Local? {
        guard let release = store.release(of: major) else {
            guard newest == nil, store.newestMajor != nil else { return newest }
            throw DataFailure(
                "The cluster lacks the engines with PostgreSQL \(major). Add them with `sudo bramble database engines FILE`."
            )
        }
        let installed = try await currentStatus().installed
        if let newest, newest.release == release, installed.contains(newest.file) { return newest }
        guard let local = await store.local(in: release) else {
            guard newest == nil, await store.lacksProcessor(release) else { return newest }
            throw DataFailure(
                "The cluster has no database engines for \(Processor.current). Add them with `sudo bramble database engines FILE`."
            )
        }
        status = nil
        if !installed.contains(local.file) { try await DataHelper.install(local.file, from: store.context.sites.store) }
        try await DataHelper.call("use", "\(local.file)")
        newest = local
        return local
    }

    /// Stops what runs. The data stays.
    mutating func stop() async throws(DataFailure) {
        for engine in [DataHelper.Engine.postgres, .etcd] where try await currentStatus().running[engine] != nil {
            try await change("stop", engine.rawValue)
        }
    }

    mutating func reconcile(_ inputs: Inputs, engines newest: EngineStore.Local, client: EngineClient)
        async throws(DataFailure)
    {
        let (plan, generation) = (inputs.plan, inputs.plan.generation)
        var status = try await currentStatus()
        if status.running.values.contains(where: { !$0.hasPrefix(generation) }) {
            logger.warning("the databases have a new generation, so this node stops its engines and keeps their data")
            try await stop()
        }
        if status.plan != plan {
            try await change("write", "plan", DataHelper.encode((try? JSONCoding.string(plan)) ?? ""))
        }
        if plan.founder == "\(inputs.node)", let parent = plan.parent, status.hasData(of: .postgres, in: parent),
            !status.hasData(of: .postgres, in: generation)
        {
            try await change("adopt", parent, generation)
        }
        if inputs.cluster != nil, status.founded != generation {
            try await change("write", "founded", DataHelper.encode(generation))
        }
        try await write(EngineConfiguration.hosts(inputs.addresses), to: "hosts")
        try await write(inputs.credentials.authority, to: "ca.pem")
        try await write(inputs.credentials.certificate, to: "cert.pem")
        try await write(inputs.credentials.key, to: "key.pem")

        status = try await currentStatus()
        let tag = newest.release.short
        let turn =
            inputs.runsPostgres
            ? UpgradeTurn(of: inputs.node, to: tag, in: inputs.cluster)
            : UpgradeTurn(ofEtcdOn: inputs.node, to: tag, in: inputs.cluster)
        let earlier = (status.running[.postgres] ?? status.running[.etcd]).flatMap { ObjectID($0.suffix(64)) }.flatMap {
            $0 == newest.file ? nil : $0
        }
        awaitsHandover = earlier != nil && turn == .afterHandover
        let file = turn == .now ? newest.file : earlier ?? newest.file
        try await reconcileEtcd(inputs, file: file, client: client)
        if plan.isUpgrade == true, plan.founder == "\(inputs.node)", inputs.cluster?.databases == nil,
            !status.hasData(of: .postgres, in: generation)
        {
            // The folders need the new etcd first.
            return inputs.cluster?.patroniConfig == nil ? () : try await upgrade(inputs, to: file)
        }
        // The data appears some time after a first start.
        if inputs.cluster?.servers[inputs.node]?.state == "running", !status.hasData(of: .postgres, in: generation) {
            self.status = nil
        }
        try await reconcilePostgres(inputs, file: file, tag: file == newest.file ? tag : "")
        if earlier == nil, let cluster = inputs.cluster, cluster.endpoint == .v4(0x7F00_0001),
            cluster.etcdEngines[inputs.node] != tag
        {
            try? await client.put(tag, at: DataCluster.enginesPrefix + "\(inputs.node)", in: cluster)
        }
    }

    /// Fills this generation with the data of the last. If that fails, the last one goes on, and nothing is lost.
    private mutating func upgrade(_ inputs: Inputs, to file: ObjectID) async throws(DataFailure) {
        guard let previous = inputs.plan.previous else { return }
        do throws(DataFailure) {
            guard let release = store.release(of: previous.major), let old = await store.local(in: release) else {
                throw DataFailure(reason: "the old engines are gone")
            }
            if try await !currentStatus().installed.contains(old.file) {
                try await DataHelper.install(old.file, from: store.context.sites.store)
            }
            status = nil
            try await DataHelper.call(
                "upgrade", previous.generation, "\(old.file)", inputs.plan.generation, "\(file)",
                timeout: .seconds(43200))
        } catch {
            guard !Task.isCancelled else { return }
            let text =
                "The upgrade to PostgreSQL \(inputs.plan.major) has failed: \(error.reason). The databases go on as they were."
            store.context.events.record(.app, text, level: .warning)
            guard let plan = inputs.plan.downgraded(founder: inputs.node, failure: text),
                await store.context.node.setValue(plan, at: DataPlan.key)
            else { throw error }
            _ = await sleepUnlessCancelled(.seconds(5))
        }
    }

    private mutating func reconcileEtcd(_ inputs: Inputs, file: ObjectID, client: EngineClient)
        async throws(DataFailure)
    {
        let (generation, now) = (inputs.plan.generation, MonotonicClock.now())
        let status = try await currentStatus()
        let isRunning = status.running[.etcd] != nil
        let hasData = isRunning || status.hasData(of: .etcd, in: generation)
        etcdDownSince = inputs.isEtcdUp || inputs.cluster == nil || !hasData ? nil : etcdDownSince ?? now
        let action = EtcdAction(
            on: inputs.node, placement: inputs.cluster?.placement, hasData: hasData,
            mayFound: inputs.plan.founder == "\(inputs.node)" && !inputs.isFounded && status.founded != generation,
            downtime: etcdDownSince?.duration(to: now) ?? .zero)
        var members: [NodeID]?
        switch action {
        case .wait: return
        case .reset: return hasData ? try await change("reset", generation) : ()
        case .leave(let member):
            logger.warning("etcd's data on this node is lost or damaged, so it joins again")
            if let cluster = inputs.cluster { try await client.execute(.remove(member), in: cluster) }
            return try await change("reset", generation)
        case .found: members = nil
        case .run(let nodes): members = nodes
        }
        guard status.running[.etcd] != "\(generation) \(file)" else { return }
        try await write(
            EngineConfiguration(plan: inputs.plan, node: inputs.node).etcd(joining: members), to: "etcd.yml")
        try await change("start", "etcd", generation, "\(file)")
    }

    private mutating func reconcilePostgres(_ inputs: Inputs, file: ObjectID, tag: String) async throws(DataFailure) {
        let running = try await currentStatus().running[.postgres]
        guard inputs.runsPostgres else { return running == nil ? () : try await change("stop", "postgres") }
        // Without a majority, Patroni knows best what is safe.
        guard let cluster = inputs.cluster, cluster.patroniConfig != nil else { return }
        guard cluster.placement.copies.contains(inputs.node) || cluster.placement.primary == inputs.node else {
            return running == nil ? () : try await change("stop", "postgres")
        }
        let text = EngineConfiguration(plan: inputs.plan, node: inputs.node).patroni(
            nodes: Array(inputs.addresses.keys), engines: tag, isPreferred: inputs.isPreferred)
        // SIGHUP would end a Patroni that is still starting.
        let isStarted = running == "\(inputs.plan.generation) \(file)"
        guard !isStarted || cluster.servers[inputs.node] != nil && written["patroni.yml"] != text else { return }
        try await write(text, to: "patroni.yml")
        // Patroni can't resume an interrupted bootstrap, and would use a database that lacks its roles.
        if running == nil, cluster.isBootstrapping, cluster.databases == nil {
            try await change("abandon", inputs.plan.generation)
        }
        try await isStarted ? change("reload") : change("start", "postgres", inputs.plan.generation, "\(file)")
    }

    private mutating func write(_ text: String, to name: String) async throws(DataFailure) {
        guard written[name] != text else { return }
        try await DataHelper.call("write", name, DataHelper.encode(text))
        written[name] = text
    }

    private mutating func change(_ words: String...) async throws(DataFailure) {
        status = nil
        try await DataHelper.call(words.joined(separator: " "))
    }
}
