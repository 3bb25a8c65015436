internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// Runs one generation on this node: a task each for the observer, the local engines, etcd's members and PostgreSQL.
struct DataRunner: Sendable {
    let context: any FeatureContext
    let plan: DataPlan
    let credentials: DataCredentials
    let client: EngineClient
    let state: LatestValue<DataState>

    /// Runs until the task is cancelled.
    func run(forwarder: PrimaryForwarder, lanPort: LatestValue<UInt16>) async {
        await withDiscardingTaskGroup { group in
            group.addTask {
                await ClusterObserver(node: context.node, client: client, forwarder: forwarder, state: state).run()
            }
            group.addTask { await listen(forwarder, on: "127.0.0.1", port: EngineAddress.primaryPort) }
            group.addTask {
                await lanPort.run(forEach: { $0 == 0 ? nil : $0 }) { await listen(forwarder, on: "0.0.0.0", port: $0) }
            }
            group.addTask { await runEngines() }
            group.addTask { await runPostgres() }
            var admin = ClusterAdmin(peers: context.peers, client: client, logger: context.logger)
            group.addTask { await keepRecords() }
            group.addTask { await measureWear() }
            await context.repeatTask("members", state) { node throws(DataFailure) in
                guard var cluster = state.value.cluster else { return admin.bootstrapIdleSince = nil }
                // With databases, only their primary may decide where the vote and the copies go.
                if DataHome(context).needsPostgres {
                    cluster.placement.owners = []
                } else if !cluster.placement.owners.isEmpty {
                    cluster.placement.primary = nil
                }
                try await admin.step(in: cluster, node)
            }
        }
    }

    /// Writes what the records lack. A worker with an older version deletes them, so that is only repeated once a minute.
    private func keepRecords() async {
        var written: (progress: Bool?, at: Instant)?
        while await sleepUnlessCancelled(.seconds(1)) {
            guard let node = context.node.view.node, node.hasCurrentSettings, !node.hasUnsyncedPeers else { continue }
            let (state, now) = (state.value, MonotonicClock.now())
            let progress = state.cluster.map { $0.databases != nil }
            if let written, written.progress == progress, written.at.duration(to: now) < .seconds(60) {
                continue
            }
            written = (progress, now)
            if progress == true, node.records.isUpgrading(plan) {
                await context.node.setValue(plan.generation, at: DataPlan.upgradedKey)
            }
            if node.records.dataPlan.map({ $0.secret == plan.secret && $0.number < plan.number }) ?? true {
                await context.node.setValue(plan, at: DataPlan.key)
            }
            if state.cluster != nil { await context.node.setValue(plan.generation, at: DataPlan.foundedKey) }
            if context.node.state(DataPlan.databasesKey) == nil, let names = state.cluster?.databases?.keys.sorted() {
                await context.node.setValue(names, at: DataPlan.databasesKey)
            }
        }
    }

    private func measureWear() async {
        let sensor = DiskSensor(directory: DataHelper.folder)
        repeat {
            if let count = sensor.bytesWrittenToCard { state.update { $0.wear.add(count: count) } }
        } while await sleepUnlessCancelled(WearMeter.interval)
        state.update { $0.wear = WearMeter() }
    }

    private func listen(_ forwarder: PrimaryForwarder, on host: String, port: UInt16) async {
        await context.repeatTask(host, state) { _ throws(DataFailure) in
            do { try await forwarder.listen(on: host, port: port) { state.update { $0.problems[host] = nil } } } catch {
                throw DataFailure("Port \(port) can't be opened for the databases. Stop the program that has it.")
            }
        }
    }

    private func runEngines() async {
        var engines = LocalEngines(store: EngineStore(context: context), logger: context.logger)
        await context.repeatTask("engines", state) { node throws(DataFailure) in
            let (own, cluster) = (node.session.node, state.value.cluster)
            guard let newest = try await engines.prepare(major: plan.major, plan: plan, state) else { return }
            let isEtcdFine =
                cluster?.endpoint == .v4(0x7F00_0001) || cluster?.placement.members.contains { $0.node == own } != true
            let inputs = LocalEngines.Inputs(
                plan: plan, node: own, addresses: EngineAddress.addresses(in: node), cluster: cluster,
                credentials: credentials,
                isFounded: node.records.value(String.self, at: DataPlan.foundedKey) == plan.generation,
                runsPostgres: state.value.runsPostgres, isPreferred: !isLeaving(node) && DataHelper.hasRoom,
                isEtcdUp: isEtcdFine ? true : await client.hasEtcd(at: .v4(0x7F00_0001)))
            try await engines.reconcile(inputs, engines: newest, client: client)
            state.update { $0.awaitsHandover = engines.awaitsHandover }
        }
    }

    private func isLeaving(_ node: NodeSnapshot) -> Bool { node.isDraining || state.value.departure == .machine }

    /// Whether the primary should leave this node, and a suitable one can take it.
    private func shouldSwitchOver(in cluster: DataCluster, _ node: NodeSnapshot) async -> Bool {
        guard cluster.hasSuccessor(among: node.othersInService) else { return false }
        if isLeaving(node) || state.value.awaitsHandover { return true }
        // On a full card, PostgreSQL refuses new rows, but runs on.
        guard !DataHelper.hasRoom else { return false }
        let roomy = await context.peers.dataSupport().filter(\.support.hasRoom).map(\.node)
        return cluster.hasSuccessor(among: node.othersInService.filter(roomy.contains))
    }

    private func runPostgres() async {
        guard let own = context.node.view.node?.session.node else { return }
        var admin = PostgresAdmin(plan: plan, node: own, client: client, records: context.node, logger: context.logger)
        await context.repeatTask("postgres", state, interval: .milliseconds(250)) { node throws(DataFailure) in
            let state = state.value
            guard let cluster = state.cluster, state.runsPostgres else { return }
            try await admin.repairReplica(
                in: cluster, primary: state.primary.flatMap { EngineAddress.addresses(in: node)[$0] })
            guard state.primary == own else { return self.state.update { $0.isSwitchingOver = false } }
            if await shouldSwitchOver(in: cluster, node), await client.isPrimary(at: .v4(0x7F00_0001)) {
                self.state.update { $0.isSwitchingOver = true }
                do throws(DataFailure) { try await admin.switchOver() } catch {
                    self.state.update { $0.isSwitchingOver = false }
                    throw error
                }
                return context.events.record(
                    .app, "The primary of the databases has moved away from \(node.name(of: own)).", level: .info)
            }
            try await admin.provide(DataHome(context).databases(at: .here), in: cluster)
        }
    }
}

extension FeatureContext {
    /// Calls `body` until the task is cancelled. After a failure, it keeps the reason and backs off.
    func repeatTask(
        _ name: String, _ state: LatestValue<DataState>, interval: Duration = .seconds(1),
        _ body: (NodeSnapshot) async throws(DataFailure) -> Void
    ) async {
        var (backoff, delay) = (Backoff(from: .seconds(1), to: .seconds(60)), interval)
        defer { state.update { $0.problems[name] = nil } }
        repeat {
            guard let node = self.node.view.node else { continue }
            do throws(DataFailure) {
                try await body(node)
                state.update { $0.problems[name] = nil }
                backoff.reset()
                delay = interval
            } catch {
                guard !Task.isCancelled else { return }
                if state.value.problems[name] != error.description {
                    logger.error("the data engines have a problem: \(error)")
                }
                state.update { $0.problems[name] = error.description }
                delay = backoff.next()
            }
        } while await sleepUnlessCancelled(delay)
    }
}

extension NodeSnapshot {
    /// The other nodes that are present, and not drained.
    var othersInService: [NodeID] {
        members.filter { $0.state.isPresent && !$0.info.isDraining && $0.id != session.node }.map(\.id)
    }

    func name(of node: NodeID) -> String {
        TerminalText.escape(knownMembers.first { $0.id == node }?.info.name ?? node.short)
    }
}
