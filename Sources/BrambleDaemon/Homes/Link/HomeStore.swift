internal import ClusterState
internal import Homes
internal import NodeCore
internal import Settings

/// Writes `StoredHomes` to the cluster's settings, one change at a time.
actor HomeStore {
    private let settings: SettingsService
    private let daemonState: DaemonState
    /// The changes that wait for the running one, in order; nil while none is running.
    private var queue: [CheckedContinuation<Void, Never>]?

    /// How often a change looks, every 100 ms, whether the node has the settings of its peers.
    private static let catchUpAttempts = 150

    init(settings: SettingsService, daemonState: DaemonState) {
        (self.settings, self.daemonState) = (settings, daemonState)
    }

    /// Returns an editor for a state. It changes nothing by itself.
    static func editor(_ stored: StoredHomes) throws(HomeProblem) -> HomeEditor {
        guard let identity = HomeIdentity(privateKey: randomBytes(HomeIdentity.keySize)) else {
            throw .other("Nothing was changed, because this node can't make a key.")
        }
        return HomeEditor(stored, spareIdentity: identity)
    }

    static func randomBytes(_ count: Int) -> [UInt8] { (0..<count).map { _ in .random(in: .min ... .max) } }

    /// Applies `edit` to the current state, and returns its result once all live nodes have stored the change.
    func change<Value: Sendable>(_ edit: @escaping @Sendable (inout HomeEditor) throws -> Value)
        async throws(HomeProblem)
        -> Value
    {
        try await waitUntilCurrent()
        if queue == nil { queue = [] } else { await withCheckedContinuation { queue?.append($0) } }
        defer { if queue?.isEmpty == false { queue?.removeFirst().resume() } else { queue = nil } }
        do { return try await commit(edit) } catch { throw error as? HomeProblem ?? .other("\(error)") }
    }

    private func commit<Value: Sendable>(_ edit: @Sendable (inout HomeEditor) throws -> Value) async throws -> Value {
        let old = StoredHomes(await settings.store.values)
        var editor = try Self.editor(old)
        let value = try edit(&editor)
        let edits = editor.stored.edits(from: old)
        guard !edits.isEmpty else { return value }
        let outcome = await settings.submit(SettingsProposal(edits, source: .command, time: SettingsProposal.now))
        guard outcome != .interrupted else {
            throw HomeProblem.other(
                "This node stopped during the change. `bramble home list` shows whether it was made.")
        }
        if let problem = outcome.problem { throw HomeProblem.other(problem) }
        return value
    }

    private func waitUntilCurrent() async throws(HomeProblem) {
        for _ in 0..<Self.catchUpAttempts {
            if daemonState.snapshot.node?.hasCurrentSettings == true { return }
            guard await sleepUnlessCancelled(.milliseconds(100)) else { break }
        }
        throw .other("Nothing was changed, because this node doesn't have the cluster's settings yet. Use another one.")
    }
}

extension NodeSnapshot {
    /// Whether the node has caught up with the settings of its peers.
    var hasCurrentSettings: Bool { ![.awaitingPeers, .settingsBehind, .settingsDamaged].contains(siteAccess) }
}
