internal import Alerting
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Wire

/// Handles `bramble dismiss`, and writes the conditions' metrics.
final class ConditionJob: Job {
    private let context: JobContext

    init(_ context: JobContext) { self.context = context }

    var handlers: [OperationHandler] {
        [
            OperationHandler(DismissAdvice.self) { await self.dismiss(named: $0.name) },
            OperationHandler(UndismissAdvice.self) { await self.setDismissed($0.name, isUndo: true) },
        ]
    }

    private func dismiss(named name: String) async -> ControlReply {
        for job in context.daemonState.snapshot.jobs {
            if let code = Condition.Code(rawValue: name), let reply = await job.dismiss(code) { return reply }
        }
        return await setDismissed(name, isUndo: false)
    }

    private func setDismissed(_ code: String, isUndo: Bool) async -> ControlReply {
        let matches = shown(context.daemonState.snapshot, at: MonotonicClock.now()).filter { $0.code.rawValue == code }
        let ids = matches.filter { $0.severity == .advice }.map(\.id)
        guard !ids.isEmpty else {
            let reason =
                matches.isEmpty
                ? "there is no advice with this code now. `bramble status` shows the codes."
                : "only advice can be dismissed. This problem ends when it is repaired."
            return .failure("Nothing was changed, because " + reason)
        }
        let isStored = await context.records.update { replica in
            Dismissals.set(ids, isDismissed: !isUndo, in: &replica)
        } until: { records in
            ids.allSatisfy { Dismissals(records).contains($0) == !isUndo }
        }
        guard isStored else { return .failure("Nothing was changed, because this node is busy. Try again.") }
        return .success(isUndo ? "The advice is shown again." : "The advice is dismissed.")
    }

    func writeMetrics(_ view: NodeView, at now: Instant, to page: inout MetricsPage) {
        let snapshot = context.daemonState.snapshot
        let conditions = shown(snapshot, at: now).filter { !$0.isDismissed }
        page.addFamily("bramble_conditions", "gauge", "How many problems `bramble status` lists.")
        for severity in Condition.Severity.allCases {
            let count = conditions.count { $0.severity == severity }
            page.addSample("bramble_conditions", ["severity": severity.rawValue], Double(count))
        }
        guard !conditions.isEmpty else { return }
        page.addFamily("bramble_condition", "gauge", "1 for each problem that `bramble status` lists.")
        for each in conditions {
            page.addSample(
                "bramble_condition",
                ["code": each.code.rawValue, "severity": each.severity.rawValue, "subject": each.id.id], 1)
        }
    }

    private func shown(_ snapshot: DaemonState.Snapshot, at now: Instant) -> [Condition] {
        snapshot.node.map { ConditionCollector(snapshot, $0, at: now).list.shown } ?? []
    }
}
