internal import Alerting
internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import HomeRecords
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// Turns what this node knows into the status and the conditions.
struct DataReporter {
    let node: NodeSnapshot
    let home: DataHome
    let state: DataState
    let hasEngines: Bool
    let now: Instant

    private var plan: DataPlan? { state.plan }

    var status: DataStatus {
        var status = DataStatus()
        let sizes = state.lastCluster?.databases ?? [:]
        status.databases = home.apps.filter { $0.database != .none }.map {
            home.place(of: $0) == .elsewhere
                ? .init(app: $0.name, home: $0.home) : .init(app: $0.name, bytes: sizes[$0.name])
        }
        let used = home.databases(at: .here) + home.databases(at: .open)
        status.databases += node.records.databaseNames.filter { !used.contains($0) }.map {
            .init(app: $0, bytes: sizes[$0], unused: true)
        }
        let elsewhere = home.apps(at: .elsewhere).filter { $0.folder != nil }.map {
            FolderStatus(app: $0.name, home: $0.home)
        }
        let all = folders.map(\.status) + elsewhere + unusedFolders.map { FolderStatus(app: $0, unused: true) }
        status.folders = all.isEmpty ? nil : all
        guard !home.apps(at: .here).isEmpty else { return status }
        if let cluster = state.lastCluster, home.needsPostgres {
            status.failover =
                cluster.isStrict ? .automatic : cluster.placement.copies.count > 1 ? .manual : DataStatus.Failover.none

            status.copies = cluster.placement.copies.map(copy(on:)).sorted { $0.name < $1.name }
            if status.copies.allSatisfy({ [.primary, .replica].contains($0.state) }) {
                status.note = status.failover?.text
            }
        }
        status.problem = problem
        (status.generation, status.major, status.upgradeFailure) = (plan?.generation, plan?.major, plan?.failure)
        status.needsEngines = hasEngines ? nil : true
        status.canForce = status.problem != nil && state.isStuck(at: now) && !isUpgrading ? true : nil
        return status
    }

    private var folders: [FolderReporter] {
        let placement = state.lastCluster?.placement
        let failover = placement.map {
            $0.survivesAnyLoss ? DataStatus.Failover.automatic : $0.copies.count > 1 ? .manual : .none
        }
        return home.apps.filter { home.usedFolders.contains($0.name) }.compactMap { app in
            app.folder.map {
                FolderReporter(
                    app: app.name, settings: $0, state: state.folders[app.name] ?? FolderState(), node: node,
                    failover: failover,
                    outage: state.cluster == nil ? problem.map { ($0, isLasting) } : nil,
                    time: WallClock.uncheckedMilliseconds / 1000)
            }
        }
    }

    private var unusedFolders: [String] {
        Set(node.records.folderNames + state.volumes).subtracting(home.usedFolders).sorted()
    }

    private var isUpgrading: Bool { node.records.isUpgrading(plan) }

    /// Whether `problem` needs the owner.
    private var isLasting: Bool { !hasEngines || plan == nil && !node.hasMajority || state.isStuck(at: now) }

    private func copy(on id: NodeID) -> DataStatus.Copy {
        let server = state.cluster?.servers[id]
        // Patroni's key outlives its node for some seconds.
        let isPresent = node.members.contains { $0.id == id && $0.state.isPresent }
        // Until commits wait for a replica, it may lack some.
        let isCurrent = server?.isStreaming == true && state.cluster?.synchronous.contains(id) == true
        let role: DataStatus.Copy.State =
            id == state.primary
            ? .primary : server == nil || !isPresent ? .down : isCurrent ? .replica : .catchingUp
        return .init(
            node: "\(id)", name: node.name(of: id), state: role,
            lag: role == .replica ? state.cluster?.lag(of: id) : nil)
    }

    private var problem: String? {
        guard home.needsPostgres ? state.primary == nil : state.cluster == nil else { return nil }
        guard hasEngines else {
            return "The Pis lack the database engines. Drop the release's .engines file on the page Data, or run "
                + "`sudo bramble database engines FILE`."
        }
        guard plan != nil else {
            return node.hasMajority
                ? "The Pis get the database engines ready."
                : "The first start needs more than half of the Pis. Switch the others on, or forget those that are gone for good."
        }
        if isUpgrading, let plan {
            return
                "\(NodeID(plan.founder).map(node.name(of:)) ?? "A Pi") copies the databases into PostgreSQL \(plan.major). If that Pi is gone, go back: `sudo bramble database upgrade --back`."
        }
        guard state.isStuck(at: now) else { return "A Pi is about to start or take over." }
        guard node.knownMembers.contains(where: { !$0.state.isPresent }) else {
            return
                "All Pis are on, but the engines haven't started. On a slow Pi, that takes some minutes. `journalctl -u 'bramble-engine-*'` "
                + "shows their log. If the Pis with the data were replaced, carry on without them: `sudo bramble database force`."
        }
        return
            "Too few Pis with a copy are on, so none can tell whether it has the latest data. Switch the others on. If they are "
            + "gone, carry on without them: `sudo bramble database force`."
    }

    var conditions: [Condition] {
        var conditions: [Condition] = []
        let status = status
        if let problem = status.problem, home.needsPostgres, isLasting {
            conditions.append(Condition(.databaseDown, message: "\(problem) Sites and other apps aren't affected."))
        }
        let lacking = status.copies.filter { $0.state == .down || $0.state == .catchingUp }.map(\.name)
        if state.primary != nil, !lacking.isEmpty, state.lastCluster?.databases != nil {
            let risk =
                status.copies.count > lacking.count + 1
                ? "The others go on, but can't lose another Pi."
                : status.failover == .automatic
                    ? "Changes wait until a second copy is back."
                    : "The primary goes on alone, so its card has the only copy of new changes."
            conditions.append(
                Condition(
                    .databaseDegraded, message: "The copy on \(HumanFormat.list(lacking)) isn't up to date. \(risk)"))
        }
        if !state.problems.isEmpty {
            conditions.append(
                node.condition(.databaseLocal, Set(state.problems.values).sorted().joined(separator: " ")))
        }
        if let plan, !state.keptGenerations.isEmpty, plan.founder != "\(node.session.node)" || state.primary != nil {
            let folders = HumanFormat.list(state.keptGenerations.map { "\(DataHelper.folder)/\($0)" })
            let reason =
                state.keptGenerations == [plan.previous?.generation]
                ? "They are the way back from the upgrade" : "They may have changes that the databases lack"
            let message =
                "\(reason), and are in \(folders). To download them: `sudo bramble database kept \(node.name(of: node.session.node)) > kept.tar`. "
                + "To delete them: `sudo bramble database kept --delete`."
            conditions.append(node.condition(.databaseKept, message))
        }
        if case let unused = status.databases.filter({ $0.unused == true }).map({ TerminalText.escape($0.app) }),
            !unused.isEmpty
        {
            let copying = !home.needsPostgres ? ", and new Pis get no copy of it" : ""
            let message =
                "No app uses the database of \(HumanFormat.list(unused)). It is kept, but backups leave it out\(copying). "
                + "To save it: `sudo bramble database dump APP > FILE`. To delete it: `sudo bramble database delete APP`."
            conditions.append(Condition(.databaseUnused, message: message))
        }
        if !unusedFolders.isEmpty {
            let message =
                "The folder of \(HumanFormat.list(unusedFolders.map { TerminalText.escape($0) })) follows no app. It is kept, but backups leave it out, and new Pis get no copy. "
                + "To save its latest version: `sudo bramble folder download APP > FILE`. To delete all versions: `sudo bramble folder delete APP`."
            conditions.append(Condition(.folderUnused, message: message))
        }
        if let advice = state.wear.advice { conditions.append(node.condition(advice.code, advice.message)) }
        return conditions + folders.flatMap(\.conditions) + home.apps.compactMap(homeless)
    }

    private func homeless(_ app: Configuration.App) -> Condition? {
        guard home.place(of: app) == .open else { return nil }
        let cause =
            app.home.isEmpty
            ? "A home that can't be reached may have it." : "Its setting `home` names a home that isn't linked."
        return Condition(
            .databaseHome, app.name,
            message: "\(cause) Choose where its data lives: `sudo bramble config set app.\(app.name).home NAME`.")
    }
}

extension WearMeter {
    var advice: (code: Condition.Code, message: String)? {
        excess.map {
            let remedy = "That wears an ordinary SD card out. Use one that is made for constant writing, or an SSD."
            return (.cardWear, "It writes about \(HumanFormat.size($0)) a day. \(remedy)")
        }
    }
}

extension Condition.Code {
    static let databaseDown = Self(
        "database_down", .outage, .databases, "The databases don't work", recovery: "The databases work again")
    static let databaseDegraded = Self(
        "database_degraded", .risk, .databases, "The databases lack a copy", delay: 10, traits: .noLight,
        causes: [.nodeGone],
        recovery: "The databases have all their copies again")
    static let databaseLocal = Self(
        "database_local", .risk, .databases, "The apps' data has a problem on %", of: .node, traits: .local)
    static let databaseKept = Self(
        "database_kept", .advice, .databases, "% keeps earlier databases", of: .node, traits: [.local, .notice])
    static let databaseUnused = Self("database_unused", .advice, .databases, "A database is no longer used")
    static let cardWear = Self(
        "card_wear", .advice, .databases, "% writes a lot to its card", of: .node, traits: [.local, .notice])
    static let databaseHome = Self(
        "database_home", .risk, .databases, "The data of the app % has no home", of: .app, delay: 10)
}

extension Fix.Page {
    static let databases = Self("databases", "Show the apps' data", "database list")
}
