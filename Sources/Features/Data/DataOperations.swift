internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Releases
internal import Settings
internal import Wire

extension Permission {
    static let data = daemonUser(
        otherwise: "Nothing was changed. This gets at the apps' data, so it needs root. Use sudo.")
}

/// Returns the variables with which a client opens an app's database. They are secret.
struct GetDatabaseLogin: ControlOperation {
    struct Output: Codable, Hashable, Sendable {
        let variables: [String: String]
        /// The URL for the LAN; nil while `database.port` isn't set.
        let lan: String?
        /// The home that runs the app, if it isn't this one.
        let otherHome: String?
    }

    static let signature = Signature.flat("database-login", output: ["login"])
    static let timeout = EngineWakeup.maxStart + .seconds(10)

    var app: String

    var permissions: [Permission] { [.data] }
}

/// Deletes an app's database on all nodes. An app that still asks for one gets an empty one.
struct DeleteDatabase: ControlOperation {
    typealias Output = String

    static let signature = Signature.flat("delete-database", output: ["deleted"])
    static let timeout = EngineWakeup.maxStart + .seconds(30)

    var app: String
    /// True if the request must not be passed on. Nodes set this when they ask the primary.
    var local: Bool?

    var permissions: [Permission] { [.data] + (local == true ? [.peers] : []) }
}

/// Has one node carry on with its copy, although there is no majority. That starts a new generation.
struct ForceDatabases: ControlOperation {
    /// The node's name.
    typealias Output = String

    static let signature = Signature.flat("force-databases", output: ["survivor"])
    static let endpoints: [Endpoint<Output>] = [
        .init(
            .post, "/api/database/force", scope: .admin,
            summary: "Has a node carry on with the databases alone. The other nodes with a copy must be off.")
    ]

    /// True to start with empty databases if no present node has a copy.
    var empty: Bool?

    var permissions: [Permission] { [.data] }
}

/// Executes the operations on the data.
struct DataOperations: Sendable {
    let services: DataServices

    private var context: any FeatureContext { services.context }
    private var state: LatestValue<DataState> { services.state }
    private var client: LockedOptional<EngineClient> { services.client }

    var handlers: [OperationHandler] {
        [
            OperationHandler(GetDataSupport.self) { _ in
                .init(
                    isReady: state.value.isReady, checkpoints: state.value.checkpoints,
                    seesPrimary: state.value.lastCluster != nil && state.value.searchingSince == nil,
                    kept: state.value.keptGenerations)
            },
            OperationHandler(GetUpgradeSupport.self) {
                let store = EngineStore(context: context)
                let local =
                    if let release = store.release(of: $0.major) { await store.local(in: release) } else {
                        EngineStore.Local?.none
                    }
                return .init(
                    release: local?.release.description, freeBytes: Directory.freeBytes(in: DataHelper.folder) ?? 0)
            },
            OperationHandler(GetDatabaseLogin.self) { try await login(of: $0.app) },
            OperationHandler(DeleteDatabase.self) { try await delete($0) },
            OperationHandler(ForceDatabases.self) { try await force(allowsEmpty: $0.empty == true) },
        ]
    }

    /// Returns the cluster if it has a primary and this app's database.
    private func cluster(with app: String) async throws(Refusal) -> (DataCluster, primary: NodeID) {
        if !DataHome(context).needsPostgres, context.node.records.databaseNames.contains(app) {
            try await EngineWakeup(services: services).wake(postgres: true) { self.state.value.primary != nil }
        }
        let state = state.value
        guard let cluster = state.lastCluster, let primary = state.primary else {
            throw Refusal("no database runs in this home now. `bramble database list` says why")
        }
        guard cluster.databases?[app] != nil, (try? Configuration.App.parseName(.string(app))) != nil else {
            throw Refusal("no app with this name has a database here. `bramble database list` shows them")
        }
        return (cluster, primary)
    }

    private func login(of app: String) async throws(Refusal) -> GetDatabaseLogin.Output {
        _ = try await cluster(with: app)
        guard let node = context.node.view.node, let plan = state.value.plan else {
            throw Refusal("this node is starting")
        }
        let database = AppDatabase(of: app)
        let host = node.floatingAddresses.map(\.address.ip).first { $0.isIPv4 } ?? context.apps.shareAddress
        let port = context.node.view.configuration.databasePort
        let lan = database.variables(in: plan, host: host?.description ?? "localhost", port: port)["DATABASE_URL"]
        return .init(
            variables: database.variables(in: plan), lan: port == 0 ? nil : lan,
            otherHome: DataHome(context).apps(at: .elsewhere).first { $0.name == app }?.home)
    }

    private func delete(_ request: DeleteDatabase) async throws -> String {
        let (cluster, primary) = try await cluster(with: request.app)
        guard primary == context.node.view.node?.session.node, let client = client.value else {
            guard request.local != true else { throw Refusal("the primary has just moved. Try again") }
            let result = await context.peers.send(
                DeleteDatabase(app: request.app, local: true), to: primary, timeout: .seconds(25))
            guard let reply = try? result.get() else {
                throw Refusal("the primary didn't answer. `bramble database list` shows whether it is deleted")
            }
            guard reply.ok else { throw Refusal(TerminalText.escape(reply.error ?? "")) }
            return request.app
        }
        try await PostgresAdmin.run(
            AppDatabase(of: request.app).deletion, in: cluster, client: client, records: context.node)
        context.events.record(.app, "The database of \(request.app) was deleted.", level: .info)
        return request.app
    }

    private func force(allowsEmpty: Bool) async throws(Refusal) -> String {
        guard let node = context.node.view.node, let plan = state.value.plan, client.value != nil else {
            throw Refusal("no app has a database or a folder that follows in this home. Nothing was changed")
        }
        let (state, answers) = (state.value, await context.peers.dataSupport())
        guard state.isStuck(at: context.changes.publishedAt), !answers.contains(where: \.support.seesPrimary) else {
            throw Refusal("the databases work, or are about to recover by themselves. Nothing was changed")
        }
        guard !node.records.isUpgrading(plan) else {
            throw Refusal(
                "an upgrade is under way. To end it, run `bramble database upgrade --back`. Nothing was changed")
        }
        let copy = Survivor(
            among: answers.map { ($0.node, $0.support.checkpoints) }, plan: plan, last: state.lastCluster)
        // The folders elect their own owners, once etcd runs.
        let spare =
            allowsEmpty || node.records.databaseNames.isEmpty ? answers.first(where: \.support.isReady)?.node : nil
        guard let survivor = copy?.node ?? spare else {
            throw Refusal(
                "no node that is on has a copy. Switch one on that has. Or start with empty databases (`bramble database force --empty`), "
                    + "and restore a backup. Nothing was changed")
        }
        guard await context.node.setValue(plan.successor(founder: survivor, parent: copy?.generation), at: DataPlan.key)
        else {
            throw Refusal("this node can't store that. Nothing was changed")
        }
        context.events.record(
            .app, "\(node.name(of: survivor)) was forced to carry on with the apps' data.", level: .warning)
        return node.name(of: survivor)
    }
}
