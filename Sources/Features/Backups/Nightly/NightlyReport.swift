internal import Alerting
internal import Backups
internal import JobCoordination
internal import Settings

/// Derives the status and the conditions of the nightly backup from the shared state.
struct NightlyReport {
    let settings: BackupSettings
    let state: NightlyState
    let isKeySaved: Bool
    /// Unix time in seconds; nil if the clock isn't set.
    let now: UInt64?

    /// How far the clocks of two nodes may differ, in seconds.
    private static let maxSkew: UInt64 = 60

    var status: NightlyStatus {
        var status = NightlyStatus(phase, destination: settings.displayName(of: settings.place))
        (status.node, status.lastGood, status.ageSeconds) = (state.running?.nodeName, state.lastGood, age)
        (status.problem, status.attempts) = (problem, state.attempts)
        return status
    }

    var conditions: [Condition] {
        let warning = state.lastGood?.warning.map { "The last backup has a problem. \($0)" }
        let messages = [problem.map { "The nightly backup has failed. \($0)" }, staleness, warning].compactMap { $0 }
        // A cluster that was off is catching up, or the first retry is running.
        let isRetrying = state.running != nil && (problem == nil || state.failures < 2)
        // Without the key, backups get old. That stays one alert, of the kind `backup`.
        let key = isKeySaved ? [] : [Condition(staleness == nil ? .backupKey : .backup, message: Self.keyAdvice)]
        return messages.map { Condition(.backup, message: $0).with(\.isRetrying, isRetrying) } + key + inconsistency
    }

    private var inconsistency: [Condition] {
        guard let text = state.lastGood?.inconsistency else { return [] }
        let advice =
            "The app couldn't be paused for long enough. The rest of the backup is good, and an earlier consistent copy "
            + "is kept. A second Pi allows a longer pause, and free room on the card makes it shorter."
        return [Condition(.backupInconsistent, message: "\(text) \(advice)")]
    }

    /// What to say while the key isn't confirmed.
    static let keyAdvice =
        "The nightly backup waits for you to save the recovery key. Show it with `sudo bramble backup key`, keep it "
        + "somewhere else, and confirm that with `sudo bramble backup key --saved`."

    private var phase: NightlyStatus.State {
        if state.running != nil { return .running }
        if !isKeySaved { return .waitingForKey }
        if state.problem != nil { return .failed }
        return state.lastGood == nil ? .waiting : .ok
    }

    private var problem: String? {
        state.problem.map {
            "\($0) No earlier backup was deleted. Bramble tries again, and `sudo bramble backup now` does so at once."
        }
    }

    private var age: UInt64? {
        guard let now, let time = state.lastGood?.time, time <= now + Self.maxSkew else { return nil }
        return now - min(now, time)
    }

    private var staleness: String? {
        guard let age, Duration.seconds(age) > NightlySchedule.maxAge else { return nil }
        return "The last good backup is \(HumanFormat.count(age / 86400, "day")) old."
    }
}
