internal import ClusterState
internal import FeatureKit
internal import HomeRecords
internal import Homes
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings

/// Writes `StoredHomes` to the cluster's settings, one change at a time.
actor HomeStore {
    private let settings: any ClusterSettingsAccess
    private let changes: any NodeChanges
    private let logger: Logger
    /// The changes that wait for the running one, in order; nil while none is running.
    private var queue: [CheckedContinuation<Void, Never>]?

    init(_ context: any FeatureContext) {
        (settings, changes, logger) = (context.settings, context.changes, context.logger)
    }

    /// Returns an editor for a state. It changes nothing by itself.
    static func editor(_ stored: StoredHomes) throws(HomeProblem) -> HomeEditor {
        guard let identity = HomeIdentity(privateKey: randomBytes(HomeIdentity.keySize)) else {
            throw .other("Nothing was changed, because this node can't make a key.")
        }
        return HomeEditor(
            stored, spareIdentity: identity, time: UInt32(clamping: WallClock.uncheckedMilliseconds / 1000))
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
        let store = await settings.store
        let old = StoredHomes(store.values)
        var editor = try Self.editor(old)
        let value = try edit(&editor)
        let edits = editor.stored.edits(from: old)
        guard !edits.isEmpty else { return value }
        // Only a joining home offers nothing to the others.
        if store.isDamaged, let own = editor.stored.linked?.own,
            !SettingRegisters(store).awaitsFirstCopy(own) || !editor.stored.invitations.isEmpty
        {
            throw HomeProblem.other(ProposalOutcome.settingsLost.problem ?? "")
        }
        if let own = editor.stored.linked?.own, own.isRemoved, old.linked?.others.isEmpty == false,
            await submit(edits, dropping: SharedCredentials(store, own: own.id).received)
        {
            return value
        }
        let outcome = await settings.submit(SettingsProposal(edits, source: .command, time: SettingsProposal.now))
        guard outcome != .interrupted else {
            throw HomeProblem.other(
                "This node stopped during the change. `bramble home list` shows whether it was made.")
        }
        if let problem = outcome.problem { throw HomeProblem.other(problem) }
        return value
    }

    /// Stores this home's removal and deletes credentials in one change, so that no restart can come between the two.
    /// Returns false if the removal still has to be stored.
    private func submit(_ removal: [SettingEdit], dropping credentials: [SharedCredentials.Credential]) async -> Bool {
        guard !credentials.isEmpty else { return false }
        let edits = removal + credentials.flatMap(\.keys).map { SettingEdit($0, to: nil) }
        var proposal = SettingsProposal(edits, source: .command, time: SettingsProposal.now)
        proposal.author = "this home's removal"
        let names = HumanFormat.list(credentials.map { "\($0.secret)" })
        if let problem = await settings.submit(proposal).problem {
            logger.error("this home still uses \(names) from other homes. Run `bramble config edit`. \(problem)")
            return false
        }
        logger.warning("this home no longer uses \(names) from other homes. `bramble config history` has the change")
        return true
    }

    private func waitUntilCurrent() async throws(HomeProblem) {
        if await changes.node(once: { $0.hasCurrentSettings || $0.siteAccess == .settingsDamaged }) != nil {
            return
        }
        throw .other("Nothing was changed, because this node doesn't have the cluster's settings yet. Use another one.")
    }
}
