internal import Backups
internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import NodeCore
internal import Settings

/// Makes, shows, replaces and confirms the recovery key.
actor RecoveryKeyCommands {
    private let settings: SettingsService
    private let daemonState: DaemonState
    /// The latest request. Each waits for the one before it, or two could each make a key.
    private var latest: Task<ControlReply, Never>?

    init(settings: SettingsService, daemonState: DaemonState) {
        (self.settings, self.daemonState) = (settings, daemonState)
    }

    func respond(to request: BackupRequest) async -> ControlReply {
        if request.action == .keyStatus { return await reply(showingKey: false) }
        let task = Task { [previous = latest] in
            _ = await previous?.value
            return await execute(request)
        }
        latest = task
        return await task.value
    }

    private func execute(_ request: BackupRequest) async -> ControlReply {
        let node = await daemonState.node { $0.hasCaughtUp }
        if let reason = daemonState.snapshot.node?.lossRefusal { return .failure(reason) }
        guard node != nil else {
            return .failure(
                "This node doesn't have the cluster's settings yet. Try again in a moment, or use another one.")
        }
        let stored = StoredRecoveryKey(await settings.store.values)
        if let fingerprint = request.fingerprint, fingerprint != stored.key?.fingerprint {
            return .failure(
                "Nothing was changed, because the cluster has another recovery key by now. Show it with "
                    + "`sudo bramble backup key`, and save that one.")
        }
        switch (request.action, stored.key) {
        case (.confirmKey, nil):
            return .failure(
                "The cluster has no recovery key yet. Make one with `sudo bramble backup key`, and save it.")
        case (.confirmKey, let key?):
            if !stored.isSaved, let problem = await submit(StoredRecoveryKey.confirmation(of: key)) {
                return .failure(problem)
            }
            return await reply(showingKey: false)
        case (.replaceKey, _), (.showKey, nil):
            var random = SystemRandomNumberGenerator()
            let key = RecoveryKey(using: &random)
            if let problem = await submit(StoredRecoveryKey.edit(storing: key)) { return .failure(problem) }
            let event = stored.key.map { "replaced the key \($0.fingerprint)" } ?? "was made"
            daemonState.events.record(.backup, "The recovery key \(key.fingerprint) \(event).")
            return await reply(showingKey: true)
        default: return await reply(showingKey: true)
        }
    }

    /// Returns the problem, if there is one.
    private func submit(_ edit: SettingEdit) async -> String? {
        let outcome = await settings.submit(SettingsProposal([edit], source: .command, time: SettingsProposal.now))
        return outcome == .interrupted ? "This node stopped during the change. Run the command again." : outcome.problem
    }

    private func reply(showingKey: Bool) async -> ControlReply {
        let stored = StoredRecoveryKey(await settings.store.values)
        var report = RecoveryKeyReport(fingerprint: stored.key?.fingerprint, isSaved: stored.isSaved)
        if showingKey { (report.key, report.fileText) = (stored.key?.secret, stored.key?.fileText) }
        var reply = ControlReply.success()
        reply.recoveryKey = report
        return reply
    }
}
