internal import Exchange
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Wire

/// Looks now and then whether this node could get releases from the others. A firewall in between would else be noticed when the
/// next one is published, and the node would drop out.
final class ReleasePortMonitor: ThreadService {
    private let daemonState: DaemonState
    private let mailbox: Mailbox
    private let stopSignal: EventFD

    /// Between two looks at who is there.
    private static let pollInterval = Duration.seconds(5)
    /// Between two knocks at a door that was open.
    private static let probeInterval = Duration.seconds(60)

    let threadName = "bramble-ports"

    init(daemonState: DaemonState, mailbox: Mailbox) throws(SystemError) {
        (self.daemonState, self.mailbox) = (daemonState, mailbox)
        stopSignal = try EventFD()
    }

    func requestStop() { stopSignal.signal() }

    func threadMain() {
        var (probed, suspected, closed): (Set<SocketAddress>, Set<SocketAddress>, Set<SocketAddress>) = ([], [], [])
        var (probedAt, wasCutOff) = (Instant.zero, false)
        while !stopSignal.wait(until: MonotonicClock.now().advanced(by: Self.pollInterval)) {
            let members = daemonState.snapshot.node?.releaseSources ?? []
            let addresses = Set(members.map(\.door))
            let isDue = probedAt.advanced(by: Self.probeInterval) <= MonotonicClock.now()
            guard isDue || addresses != probed || !suspected.isEmpty else { continue }
            guard let results = PortProbeBatch.run(addresses: Array(addresses), cancelledBy: stopSignal) else {
                continue
            }
            (probed, probedAt) = (addresses, MonotonicClock.now())
            // A node that has just started, or is about to end, is not behind a firewall.
            let unanswered = Set(results.filter { $0.value != .accepted }.keys)
            let previouslyClosed = closed
            (closed, suspected) = (unanswered.intersection(suspected), unanswered)
            let isCutOff = !addresses.isEmpty && closed == addresses
            guard closed != previouslyClosed || isCutOff != wasCutOff else { continue }
            wasCutOff = isCutOff
            let names = members.filter { closed.contains($0.door) }.map(\.name).sorted(by: NameOrder.isBefore)
            daemonState.update { $0.unreachablePeers = names }
            mailbox.post(.setReleasesUnreachable(isCutOff))
        }
    }
}

extension NodeSnapshot {
    /// The members that this node could get a release from, and where.
    fileprivate var releaseSources: [(name: String, door: SocketAddress)] {
        members.compactMap { member in
            guard member.id != session.node, member.state == .alive, member.info.replicatesSite,
                let address = member.address
            else { return nil }
            return (member.info.name, ReleasePort.address(address))
        }
    }
}
