internal import FeatureKit
internal import LinuxPlatform
internal import NodeCore
internal import Outside
internal import Synchronization
internal import Visitors
internal import Wire

/// Sends the requests for an `OutageMeter`. Every node does, because the owner may unplug any of them.
final class OutageProber: Sendable {
    private let context: any FeatureContext
    private let meter: Mutex<OutageMeter>

    init(context: any FeatureContext) {
        self.context = context
        meter = Mutex(OutageMeter(members: context.node.view.node?.members ?? [], at: MonotonicClock.now()))
    }

    /// Waits for a pulled plug, and ends the report.
    func complete(_ report: inout DrillReport) async {
        report.phase = .interrupted
        guard let node = context.node.view.node, let probe = DrillVisitor(context: context).probe,
            let leader = report.steps.last
        else {
            return
        }
        let (key, isRunner) = (node.keyRing.newest.key, NodeID(report.runner) == node.session.node)
        await withDiscardingTaskGroup { group in
            defer { group.cancelAll() }
            if isRunner {
                group.addTask { await DrillTour.blink(leader.id, seconds: OutageMeter.plugSeconds, self.context) }
            }
            while await sleepUnlessCancelled(meter.withLock { $0.requestInterval }),
                let node = context.node.view.node
            {
                group.addTask { self.record(await probe.send(key: key, timeout: .seconds(1))) }
                let faults = node.health.reasons + node.floatingAddresses.compactMap(\.fault)
                let end = meter.withLock {
                    $0.update(
                        members: node.members, isLinkDown: faults.contains(where: \.isLinkDown),
                        at: MonotonicClock.now())
                }
                guard let end else { continue }
                (report.phase, report.outage) = end
                if end.phase == .interrupted {
                    let name = report.steps.first { NodeID($0.id) == node.session.node }?.name ?? "This Pi"
                    report.interrupt(
                        "\(name) is cut off from the other Pis, which measure the takeover. "
                            + "For their result, put its cable back and run `bramble drill --last`.")
                }
                break
            }
        }
        if isRunner { await DrillTour.blink(leader.id, seconds: 0, context) }
    }

    private func record(_ outcome: VisitRequest.Outcome) {
        guard case .answered(let answer, _, _) = outcome else { return }
        meter.withLock { $0.recordResponse(status: Int(answer.status), at: MonotonicClock.now()) }
    }
}
