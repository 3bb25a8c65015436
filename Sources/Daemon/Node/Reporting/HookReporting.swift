internal import ControlAPI
internal import Settings
internal import Wire

extension HookStatus {
    /// Returns the status of every configured hook; nil if there is none.
    static func all(_ stats: HookStats, _ hooks: Configuration.Hooks, at now: Instant) -> [HookStatus]? {
        let statuses = HookKind.allCases.compactMap { kind -> HookStatus? in
            let command = kind.command(in: hooks)
            guard !command.isEmpty else { return nil }
            let counts = stats.counts[kind] ?? [:]
            let runs = counts.values.reduce(0, &+)
            return HookStatus(
                hook: kind.key, command: command, runs: runs, failures: runs - (counts["success"] ?? 0),
                last: stats.lastResults[kind].map { result in
                    LastRun(
                        address: "\(result.call.address)", result: result.outcome.name,
                        text: result.message(command: command, timeout: hooks.timeout),
                        milliseconds: UInt64(max(0, result.duration.wholeNanoseconds / 1_000_000)),
                        agoSeconds: result.endedAt.elapsedSeconds(to: now))
                })
        }
        return statuses.isEmpty ? nil : statuses
    }

    /// A sentence for each hook whose last run failed.
    static func warnings(_ stats: HookStats, _ hooks: Configuration.Hooks) -> [String] {
        HookKind.allCases.compactMap { kind in
            guard let result = stats.lastResults[kind], result.outcome != .succeeded
            else { return nil }
            return result.message(command: kind.command(in: hooks), timeout: hooks.timeout) + "."
        }
    }
}
