internal import Exchange
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import ServiceLifecycle
internal import Wire

/// Periodically probes the release ports of the other nodes. Otherwise a firewall would go unnoticed until the next
/// publish, when this node would fall behind.
struct ReleasePortMonitor: Service {
    let daemonState: DaemonState
    let mailbox: Mailbox

    /// The interval at which the membership is checked for changes.
    private static let pollInterval = Duration.seconds(5)
    /// The interval between probes while all ports are open.
    private static let probeInterval = Duration.seconds(60)

    func run() async { await cancelWhenGracefulShutdown { await monitor() } }

    private func monitor() async {
        var (probed, failedLastProbe, closed): (Set<SocketAddress>, Set<SocketAddress>, Set<SocketAddress>) = (
            [], [], []
        )
        var (probedAt, wereAllClosed) = (Instant.zero, false)
        while await sleepUnlessCancelled(Self.pollInterval) {
            let members = daemonState.snapshot.node?.releaseSources ?? []
            let addresses = Set(members.map(\.address))
            let isDue = probedAt.advanced(by: Self.probeInterval) <= MonotonicClock.now()
            guard isDue || addresses != probed || !failedLastProbe.isEmpty else { continue }
            guard let results = await Self.probe(Array(addresses)) else { continue }
            (probed, probedAt) = (addresses, MonotonicClock.now())
            // Require two failures in a row: a node that is starting or stopping is not behind a firewall.
            let unanswered = Set(results.filter { $0.value != .accepted }.keys)
            let previouslyClosed = closed
            (closed, failedLastProbe) = (unanswered.intersection(failedLastProbe), unanswered)
            let areAllClosed = !addresses.isEmpty && closed == addresses
            guard closed != previouslyClosed || areAllClosed != wereAllClosed else { continue }
            wereAllClosed = areAllClosed
            let names = members.filter { closed.contains($0.address) }.map(\.name).sorted(by: NameOrder.isBefore)
            daemonState.update { $0.unreachablePeers = names }
            mailbox.post(.updateNode { $0.setReleaseSourcesUnreachable(areAllClosed, at: $1) })
        }
    }

    /// Returns nil on cancellation, or if this node lacks the resources to probe.
    private static func probe(_ addresses: [SocketAddress]) async -> [SocketAddress: RemotePortProber.Outcome]? {
        guard !addresses.isEmpty else { return [:] }
        guard let cancellation = try? EventFD() else { return nil }
        return await withTaskCancellationHandler {
            try? await BlockingThread.run(name: "bramble-ports", keepsCapabilities: true) {
                PortProbeBatch.run(addresses: addresses, cancelledBy: cancellation)
            }
        } onCancel: {
            cancellation.signal()
        }
    }
}

extension NodeSnapshot {
    /// The members that this node could fetch a release from. Each address is that of the member's release port.
    fileprivate var releaseSources: [(name: String, address: SocketAddress)] {
        members.compactMap { member in
            guard member.id != session.node, member.state == .alive, member.info.replicatesSite,
                let address = member.address
            else { return nil }
            return (member.info.name, ReleasePort.address(forGossip: address))
        }
    }
}
