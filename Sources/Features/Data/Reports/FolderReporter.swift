internal import Alerting
internal import ControlAPI
internal import FeatureKit
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// Turns what this node knows about one folder into its status and its conditions.
struct FolderReporter {
    let app: String
    let settings: Configuration.App.Folder
    let state: FolderState
    let node: NodeSnapshot
    let failover: DataStatus.Failover?
    /// Why etcd has no majority, and whether that is a lasting problem.
    let outage: (text: String, isLasting: Bool)?
    /// The seconds since 1970.
    let time: UInt64

    /// How long a snapshot may take to reach a copy, and how long a loss is reported.
    private static let seconds: (transfer: UInt64, loss: UInt64) = (120, 86400)

    var status: FolderStatus {
        var status = FolderStatus(app: app, limit: UInt64(settings.maxBytes), seconds: interval, note: note)
        status.problem = outage?.text ?? problem
        guard let view = state.view else { return status }
        status.bytes = view.owner?.bytes
        status.needsChoice = [.ambiguous, .outdated].contains(state.election) ? true : nil
        let candidates = view.copies.filter {
            $0.value.live != nil || status.needsChoice == true && ($0.value.hasLocal || $0.value.newest != nil)
        }
        status.copies = Set(view.placed).union(candidates.keys).map { copy(on: $0, view) }.sorted { $0.name < $1.name }
        status.versions = view.versions.compactMap { version in
            let name = node.name(of: version.node)
            return switch version.name {
            case .snapshot(let id): .init(id: version.id, kind: .snapshot, name: name, time: id.time)
            case .kept(let id): .init(id: version.id, kind: .kept, name: name, time: id.time)
            case .local: .init(id: version.id, kind: .local, name: name, time: nil)
            case .live: nil
            }
        }
        return status
    }

    static func tooLarge(_ app: String) -> String {
        "Its folder is larger than its limit, so it doesn't follow yet. Raise that: `sudo bramble config set app.\(app).data_size SIZE`."
    }

    private var interval: UInt64 { UInt64(settings.interval.components.seconds) }

    private var note: String? {
        let loss =
            "That can lose the changes of the last \(interval == 60 ? "minute" : HumanFormat.duration(seconds: interval))."
        // The promise only holds while all copies are there.
        guard let view = state.view, view.placed.allSatisfy({ view.copies[$0]?.newest != nil }) else { return nil }
        return failover.map {
            switch $0 {
            case .automatic:
                "Three Pis have a copy. If the one that runs the app fails, another takes over by itself. \(loss)"
            case .manual:
                "A second Pi has a copy. If the first fails, you can take over there. \(loss) With three Pis, that is automatic."
            case .none: DataStatus.Failover.none.text
            }
        }
    }

    private func copy(on id: NodeID, _ view: FolderView) -> FolderStatus.Copy {
        let newest = view.copies.values.compactMap(\.newest).max()
        let state: FolderStatus.Copy.State =
            view.copies[id].map { copy in
                if copy.isRunning { return .owner }
                guard copy.newest != nil else { return view.owner != nil ? .behind : copy.hasLocal ? .local : .empty }
                let hasProgram = view.owner?.program.map { $0 == copy.program } ?? true
                return copy.newest == newest && hasProgram && self.state.election != .outdated ? .current : .behind
            } ?? .down
        return .init(
            node: "\(id)", name: node.name(of: id), state: state, time: view.copies[id]?.newest?.time,
            bytes: state == .local ? view.copies[id]?.localBytes : nil)
    }

    private var problem: String? {
        let command = "`sudo bramble folder choose \(app) PI`"
        switch state.election {
        case .ambiguous:
            return "Each Pi has had a folder of its own. Choose the one that counts: \(command). The others are kept."
        case .outdated:
            let last = (state.view?.keys?.record.choice ?? state.view?.keys?.record.owner).flatMap { NodeID($0) }
            return
                "No Pi that is on has a recent copy of its folder. Switch \(last.map(node.name(of:)) ?? "the others") on. "
                + "Or go on with an older copy: \(command)."
        case .impossible:
            if state.view?.copies.values.contains(where: \.isLocalTooLarge) == true { return Self.tooLarge(app) }
            let reason = state.view?.copies.sorted { $0.key < $1.key }.compactMap(\.value.problem).first
            return reason.map { TerminalText.escape($0) } ?? "The Pis make room for its folder."
        default: return state.view?.owner?.isRunning == true ? nil : "A Pi is about to start it."
        }
    }

    var conditions: [Condition] {
        let status = status
        if outage == nil, state.election == .ambiguous {
            return [Condition(.folderChoice, app, message: status.problem ?? "")]
        }
        if let problem = status.problem {
            let isLasting =
                outage?.isLasting
                ?? (state.role == .standby && state.view?.keys != nil
                    || state.election == .impossible
                        && state.view?.copies.values.contains { $0.problem != nil || $0.isLocalTooLarge } == true)
            return isLasting ? [Condition(.folderDown, app, message: problem)] : []
        }
        guard let view = state.view, let owner = view.owner else { return [] }
        return [degraded(view, owner), full(owner), lost(view), kept(status)].compactMap { $0 }
    }

    private func degraded(_ view: FolderView, _ owner: FolderCopy) -> Condition? {
        let lacking = view.placed.filter { id in
            guard let copy = view.copies[id], copy.problem == nil else { return true }
            let missing = owner.snapshots.first { snapshot in copy.newest.map { $0 < snapshot } ?? true }
            return missing.map { $0.time < time - min(time, Self.seconds.transfer) } == true
        }
        guard !lacking.isEmpty else { return nil }
        let risk =
            view.placed.count > lacking.count + 1
            ? "The others go on, but can't lose another Pi." : "Only one card has the latest changes."
        return Condition(
            .folderDegraded, app,
            message: "The copy on \(HumanFormat.list(lacking.map(node.name(of:)).sorted())) isn't up to date. \(risk)")
    }

    private func full(_ owner: FolderCopy) -> Condition? {
        let (limit, raise) = (UInt64(settings.maxBytes), "`sudo bramble config set app.\(app).data_size SIZE`")
        if let bytes = owner.bytes, bytes > limit / 10 * 9 {
            return Condition(
                .folderFull, app,
                message:
                    "It has \(HumanFormat.size(bytes)). At its limit, the app can't store more. Raise that: \(raise).")
        }
        let crowded =
            state.view?.copies.filter { !$0.value.kept.isEmpty && $0.value.needsRoom } ?? [:]
        guard !crowded.isEmpty else { return nil }
        let names = HumanFormat.list(crowded.keys.map(node.name(of:)).sorted())
        return Condition(
            .folderFull, app,
            message:
                "The versions that are kept on \(names) take the room for its snapshots. Delete some, or raise the limit: \(raise)."
        )
    }

    private func lost(_ view: FolderView) -> Condition? {
        guard let loss = view.keys?.record.loss, max(time, loss.time) - min(time, loss.time) < Self.seconds.loss else {
            return nil
        }
        return Condition(.folderLost, app, message: loss.text(node))
    }

    private func kept(_ status: FolderStatus) -> Condition? {
        let names = Set(status.versions.filter { $0.kind == .kept }.map(\.name)).sorted()
        guard !names.isEmpty else { return nil }
        let message =
            "It has changes that the app no longer has, and is on \(HumanFormat.list(names)). Download it if you need them, "
            + "and then delete it: `bramble folder list \(app)`."
        return Condition(.folderKept, app, message: message)
    }
}

extension FolderRecord.Loss {
    func text(_ snapshot: NodeSnapshot) -> String {
        let former =
            snapshot.knownMembers.first { "\($0.id)" == node }.map { snapshot.name(of: $0.id) } ?? "the Pi that ran it"
        return
            "It goes on with its folder of \(DateText.format(base.time)). If it made changes after that, only \(former) has them. "
            + "A Pi keeps such changes for you to download."
    }
}

extension Condition.Code {
    static let folderDown = Self(
        "folder_down", .outage, .folders, "The app % lacks its folder", of: .app,
        recovery: "The app % has its folder again")
    static let folderChoice = Self(
        "folder_choice", .risk, .folders, "Choose a folder for the app %", of: .app, delay: 10)
    static let folderDegraded = Self(
        "folder_degraded", .risk, .folders, "The folder of % lacks a copy", of: .app, delay: 10, traits: .noLight,
        causes: [.nodeGone])
    static let folderFull = Self("folder_full", .risk, .folders, "The folder of % is nearly full", of: .app)
    static let folderLost = Self(
        "folder_lost", .advice, .folders, "% may have lost its last changes", of: .app, traits: .notice)
    static let folderKept = Self(
        "folder_kept", .advice, .folders, "An earlier folder of % is kept", of: .app, traits: .notice)
    static let folderUnused = Self("folder_unused", .advice, .databases, "A folder is no longer used")
}

extension Fix.Page {
    fileprivate static let folders = Self("apps", "Show the folder", "folder list")
}
