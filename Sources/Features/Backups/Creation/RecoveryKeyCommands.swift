internal import Backups
internal import ClusterState
internal import ControlAPI
internal import FeatureKit

/// Makes, shows, replaces and confirms the recovery key.
actor RecoveryKeyCommands {
    private let context: any FeatureContext
    /// The latest request. Each waits for the one before it, or two could each make a key.
    private var latest: Task<RecoveryKeyReport, any Error>?

    init(_ context: any FeatureContext) { self.context = context }

    func respond(to request: BackupRequest) async throws -> RecoveryKeyReport {
        if request.action == .keyStatus { return await report(showingKey: false) }
        let task = Task { [previous = latest] in
            _ = await previous?.result
            return try await execute(request)
        }
        latest = task
        return try await task.value
    }

    private func execute(_ request: BackupRequest) async throws -> RecoveryKeyReport {
        let node = await context.changes.node { $0.hasCaughtUp }
        if let reason = context.node.view.node?.lossRefusal { throw Refusal(reason) }
        guard node != nil else {
            throw Refusal(
                "This node doesn't have the cluster's settings yet. Try again in a moment, or use another one.")
        }
        let stored = StoredRecoveryKey(await context.settings.store.values)
        if let fingerprint = request.fingerprint, fingerprint != stored.key?.fingerprint {
            throw Refusal(
                "Nothing was changed, because the cluster has another recovery key by now. Show it with "
                    + "`sudo bramble backup key`, and save that one.")
        }
        switch (request.action, stored.key) {
        case (.confirmKey, nil):
            throw Refusal(
                "The cluster has no recovery key yet. Make one with `sudo bramble backup key`, and save it.")
        case (.confirmKey, let key?):
            if !stored.isSaved { try await submit(StoredRecoveryKey.confirmation(of: key)) }
            return await report(showingKey: false)
        case (.replaceKey, _), (.showKey, nil):
            var random = SystemRandomNumberGenerator()
            let key = RecoveryKey(using: &random)
            try await submit(StoredRecoveryKey.edit(storing: key))
            let event = stored.key.map { "replaced the key \($0.fingerprint)" } ?? "was made"
            context.events.record(.backup, "The recovery key \(key.fingerprint) \(event).", level: .info)
            return await report(showingKey: true)
        default: return await report(showingKey: true)
        }
    }

    private func submit(_ edit: SettingEdit) async throws {
        let outcome = await context.settings.submit(
            SettingsProposal([edit], source: .command, time: SettingsProposal.now))
        if outcome == .interrupted { throw Refusal("This node stopped during the change. Run the command again.") }
        if let problem = outcome.problem { throw Refusal(problem) }
    }

    private func report(showingKey: Bool) async -> RecoveryKeyReport {
        let stored = StoredRecoveryKey(await context.settings.store.values)
        var report = RecoveryKeyReport(fingerprint: stored.key?.fingerprint, isSaved: stored.isSaved)
        if showingKey { (report.key, report.fileText) = (stored.key?.secret, stored.key?.fileText) }
        return report
    }
}
