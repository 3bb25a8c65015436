internal import Alerting
internal import ControlAPI
internal import FeatureKit
internal import Settings
internal import Wire

extension HookRunner {
    func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport) {
        let (stats, hooks) = (stats, view.configuration.hooks)
        let statuses = HookKind.allCases.compactMap { kind -> HookStatus? in
            let command = kind.command(in: hooks)
            guard !command.isEmpty else { return nil }
            let counts = stats.counts[kind] ?? [:]
            let runs = counts.values.reduce(0, &+)
            return HookStatus(
                hook: kind.key, command: command, runs: runs, failures: runs - (counts["success"] ?? 0),
                last: stats.lastResults[kind].map { result in
                    HookStatus.LastRun(
                        address: "\(result.call.address)", result: result.outcome.name,
                        text: result.message(command: command, timeout: hooks.timeout),
                        milliseconds: UInt64(max(0, result.duration.wholeNanoseconds / 1_000_000)),
                        agoSeconds: result.endedAt.elapsedSeconds(to: now))
                })
        }
        report[.hooks] = statuses.isEmpty ? nil : statuses
    }

    /// Returns a condition for each hook whose last run failed.
    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        guard let node = view.node else { return [] }
        let (stats, hooks) = (stats, view.configuration.hooks)
        let failures = HookKind.allCases.compactMap { stats.lastResults[$0] }.filter { $0.outcome != .succeeded }
        // A repaired hook may not run again for months.
        let isRecent = failures.contains { $0.endedAt.duration(to: now) < .seconds(3600) }
        return failures.map { result in
            let message = result.message(command: result.call.kind.command(in: hooks), timeout: hooks.timeout) + "."
            return node.condition(.hookFailed, message).with(\.details, message.escapedWithPeriod)
                .with(\.severity, isRecent ? .risk : .advice)
        }
    }

    func writeMetrics(_ view: NodeView, at now: Instant, to page: inout MetricsPage) {
        let stats = stats
        page.addFamily("bramble_hook_runs_total", "counter", "Runs of the user's hooks, by result.")
        for kind in HookKind.allCases {
            for result in HookResult.Outcome.names {
                let count = stats.counts[kind]?[result] ?? 0
                page.addSample("bramble_hook_runs_total", ["hook": kind.key, "result": result], Double(count))
            }
        }
        page.addFamily(
            "bramble_hooks_superseded_total", "counter", "Hooks that were replaced by a later one before they ran.")
        page.addSample("bramble_hooks_superseded_total", [:], Double(stats.supersededCount))
    }
}
