internal import ControlAPI
internal import FeatureKit
internal import HomeRecords
internal import Membership
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Moves the databases to the newest major version of PostgreSQL that the cluster has engines for, or back.
struct UpgradeDatabases: ControlOperation {
    /// The major version that they change to.
    typealias Output = Int

    static let signature = Signature.flat("upgrade-databases", output: ["major"])

    /// True to return to the data from before the last upgrade.
    var back: Bool?
    /// True to change nothing.
    var check: Bool?

    var permissions: [Permission] { [.data] }
}

/// Deletes the earlier databases that the nodes keep, and the engines of earlier major versions.
struct DeleteKeptDatabases: ControlOperation {
    typealias Output = ControlReply

    static let signature = Signature.flat("delete-kept-databases")
    static let timeout = Duration.seconds(130)

    /// True if the request must not be passed on. Nodes set this when they ask each other.
    var local: Bool?

    var permissions: [Permission] { [.data] + (local == true ? [.peers] : []) }
}

/// A major upgrade is a new generation, whose founder fills an empty PostgreSQL with a dump of the last one. That stays
/// as it is on all nodes. So the way back is a generation that carries on with it, as after a takeover.
struct MajorUpgrade: Sendable {
    let services: DataServices

    private var context: any FeatureContext { services.context }

    var handlers: [OperationHandler] {
        [
            OperationHandler(UpgradeDatabases.self) { request in
                guard let node = context.node.view.node, let plan = services.state.value.plan,
                    DataHome(context).needsPostgres
                else {
                    throw Refusal("no app has a database in this home")
                }
                let next = try await request.back == true ? wayBack(from: plan, node) : upgrade(of: plan, node)
                if request.check == true { return next.major }
                guard await context.node.setValue(next, at: DataPlan.key) else {
                    throw Refusal("this node can't store that. Nothing was changed")
                }
                context.events.record(
                    .app, "The databases change from PostgreSQL \(plan.major) to \(next.major).", level: .info)
                return next.major
            },
            OperationHandler(DeleteKeptDatabases.self) { try await deleteKept(isLocal: $0.local == true) },
        ]
    }

    private func upgrade(of plan: DataPlan, _ node: NodeSnapshot) async throws(Refusal) -> DataPlan {
        let (state, store) = (services.state.value, EngineStore(context: context))
        guard let major = store.newestMajor, major > plan.major, let release = store.release(of: major) else {
            throw Refusal(
                "the databases have PostgreSQL \(plan.major), and the Pis have no engines with a later major version")
        }
        // A node that hasn't heard of the new generation could take writes that the dump lacks.
        guard let cluster = state.cluster, let primary = state.primary, node.knownMembers.allSatisfy(\.state.isPresent),
            cluster.placement.copies.allSatisfy({ $0 == primary || cluster.servers[$0]?.isStreaming == true })
        else { throw Refusal("all Pis must be on, and all copies up to date. Nothing was changed") }
        let needed = (cluster.databases ?? [:]).values.reduce(LocalEngines.minSpace, +)
        let answers = await context.peers.broadcast(GetUpgradeSupport(major: major), timeout: .seconds(10)) {
            cluster.placement.copies.contains($0.id)
        }
        for answer in answers {
            let (name, support) = (node.name(of: answer.member.id), answer.reply.flatMap(GetUpgradeSupport.output(of:)))
            guard let support, support.release == "\(release)" else {
                throw Refusal(
                    "\(name) doesn't have the new engines yet, or has an older version of Bramble. Nothing was changed")
            }
            guard support.freeBytes >= needed else {
                throw Refusal(
                    "\(name) needs \(HumanFormat.size(needed)) of free space for a second copy. Nothing was changed")
            }
        }
        return plan.upgraded(to: major, founder: primary, isStrict: cluster.isStrict)
    }

    private func wayBack(from plan: DataPlan, _ node: NodeSnapshot) async throws(Refusal) -> DataPlan {
        // The other side of a split would go on with the new version.
        guard node.hasMajority else { throw Refusal("more than half of the Pis must be on. Nothing was changed") }
        let holders = await context.peers.dataSupport().compactMap { node, support in
            plan.previous.flatMap { support.checkpoints[$0.generation] }.map {
                ("\(node)" == plan.previous?.primary ? 1 : 0, $0, node)
            }
        }
        guard let founder = holders.max(by: <)?.2, let next = plan.downgraded(founder: founder),
            EngineStore(context: context).release(of: next.major) != nil
        else {
            throw Refusal("no Pi that is on keeps the databases from before an upgrade. Nothing was changed")
        }
        return next
    }

    private func deleteKept(isLocal: Bool) async throws(Refusal) -> ControlReply {
        let state = services.state.value
        guard state.primary != nil, state.lastCluster?.databases != nil else {
            throw Refusal("the databases have no primary, so the earlier ones may still be needed. Nothing was changed")
        }
        guard isLocal else {
            let responses = await context.peers.broadcast(DeleteKeptDatabases(local: true), timeout: .seconds(125)) {
                !$0.info.isForgotten
            }
            // A linked home may still run them.
            for host in context.node.view.node?.site.hosts.compactMap(\.site) ?? []
            where AppSite.engines(of: host) ?? .max < state.plan?.major ?? 0
                && context.homes.linked?.others.isEmpty != false
            {
                _ = await context.operations.execute(RemoveSite(site: host), as: .root)
            }
            let others = responses.filter { $0.reply?.ok != true }.map { TerminalText.escape($0.member.info.name) }
            return .success(
                "The earlier databases are deleted"
                    + (others.isEmpty ? "" : ", but not on \(HumanFormat.list(others)). Run this again later"))
        }
        for generation in state.keptGenerations {
            do throws(DataFailure) { try await DataHelper.call("discard", generation) } catch {
                throw Refusal(error.reason)
            }
            services.state.update { $0.discarded.insert(generation) }
        }
        return .success("deleted")
    }
}

/// Asks a node whether it could keep a copy with another major version.
struct GetUpgradeSupport: ControlOperation {
    struct Output: Codable, Hashable, Sendable {
        /// The release of these engines; nil unless it has arrived, with a file for the node's processor.
        let release: String?
        let freeBytes: UInt64
    }

    static let signature = Signature.flat("upgrade-support", output: ["upgrade_support"])

    var major: Int

    var permissions: [Permission] { [.peers] }
}
