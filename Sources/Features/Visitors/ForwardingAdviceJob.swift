internal import Alerting
internal import ClusterState
internal import Deploying
internal import FeatureKit
internal import JobCoordination
internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import Synchronization
internal import Wire

/// Reports that the router refuses to forward ports, until a visitor arrives at such a port anyway.
///
/// Any node may get that visitor, so the job's states tell the holder, which talks to the router.
final class ForwardingAdviceJob: Job {
    private let context: JobContext

    private static let ports: [UInt16] = [80, 443]

    init(_ context: JobContext) { self.context = context }

    private var router: any PublicAddressAccess { context.daemonState.publicAddress }

    private static func key(_ port: UInt16) -> String { "open-port-\(port)" }

    func stateKeys(in configuration: Configuration) -> [String] {
        router.forwardsPorts(in: configuration) ? Self.ports.map(Self.key) : []
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] { Self.advice(router.forwarding, view) }

    static func advice(_ forwarding: (ports: [UInt16], problems: [String])?, _ view: NodeView) -> [Condition] {
        guard let forwarding else { return [] }
        let isForwardedByHand = Self.ports.contains {
            !forwarding.ports.contains($0) && view.node?.records.jobState(Self.key($0)) == [1]
        }
        return isForwardedByHand ? [] : forwarding.problems.map { Condition(.portForwarding, message: $0) }
    }

    func run() async {
        // The last times without the advice. Peers learn of it some seconds after the holder.
        var quietTimes = [MonotonicClock.now()]
        while await sleepUnlessCancelled(.seconds(2)) {
            let (snapshot, now) = (context.daemonState.snapshot, MonotonicClock.now())
            let isOwn = !Self.advice(router.forwarding, snapshot.view).isEmpty
            let isAdvised = isOwn || snapshot.peerConditions.contains { $0.code == .portForwarding }
            if !isAdvised { quietTimes = quietTimes.suffix(2) + [now] }
            let start = (isOwn ? quietTimes.last : quietTimes.first) ?? now
            for port in Self.ports where router.forwardsPorts(in: snapshot.configuration) {
                if isAdvised, context.daemonState.arrivals.hasArrived(isSecure: port == 443, after: start) {
                    await context.records.setState([1], for: Self.key(port))
                } else if router.forwarding?.problems == [], context.records.state(Self.key(port)) == [1] {
                    await context.records.setState([0], for: Self.key(port))
                }
            }
        }
    }
}
