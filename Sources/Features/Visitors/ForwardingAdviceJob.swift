internal import Alerting
internal import ClusterState
internal import FeatureKit
internal import JobCoordination
internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import Wire

/// Reports that the router refuses to forward ports, until a visitor arrives at such a port anyway.
///
/// Any node may get that visitor, so the job's states tell the holder, which talks to the router.
final class ForwardingAdviceJob: Job {
    private let context: any FeatureContext
    /// Whether the settings ask the router to forward ports.
    private let isForwarding: LatestValue<Bool>

    private static let ports: [UInt16] = [80, 443]

    init(_ context: any FeatureContext) {
        self.context = context
        isForwarding = LatestValue(context.node.view.configuration.ingress.forwardsPorts)
    }

    private static func key(_ port: UInt16) -> String { "open-port-\(port)" }

    func stateKeys(in configuration: Configuration) -> [String] {
        configuration.ingress.forwardsPorts ? Self.ports.map(Self.key) : []
    }

    var subscriptions: [SettingsSubscription] {
        [
            SettingsSubscription(to: \.ingress.forwardsPorts) { [self] in isForwarding.publish($0) }
        ]
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        context.publicAddress.forwarding.map { Self.advice($0, records: view.node?.records) } ?? []
    }

    static func advice(_ forwarding: (ports: [UInt16], problems: [String]), records: SharedRecords?) -> [Condition] {
        let isForwardedByHand = ports.contains { !forwarding.ports.contains($0) && records?.jobState(key($0)) == [1] }
        return isForwardedByHand ? [] : forwarding.problems.map { Condition(.portForwarding, message: $0) }
    }

    func run() async { await isForwarding.run(forEach: { $0 ? true : nil }) { _ in await self.watchArrivals() } }

    private func watchArrivals() async {
        // The last times without the advice. Peers learn of it some seconds after the holder.
        var quietTimes = [MonotonicClock.now()]
        while await sleepUnlessCancelled(.seconds(2)) {
            let now = MonotonicClock.now()
            let isOwn = !conditions(context.node.view, at: now).isEmpty
            let isAdvised = isOwn || context.peers.conditions.contains { $0.code == .portForwarding }
            if !isAdvised { quietTimes = quietTimes.suffix(2) + [now] }
            let start = (isOwn ? quietTimes.last : quietTimes.first) ?? now
            for port in Self.ports where isForwarding.value {
                if isAdvised, context.service.arrivals.hasArrived(isSecure: port == 443, after: start) {
                    await context.node.setState([1], for: Self.key(port))
                } else if context.publicAddress.forwarding?.problems == [], context.node.state(Self.key(port)) == [1] {
                    await context.node.setState([0], for: Self.key(port))
                }
            }
        }
    }
}
