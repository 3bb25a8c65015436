internal import Exchange
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Wire

/// Looks now and then whether this node could get releases from the others. A firewall in between would else be noticed when the
/// next one is published, and the node would drop out.
final class ReleasePortWatch: ThreadService {
    private let facts: Facts
    private let mailbox: Mailbox
    private let ended: WakeUp

    /// Between two looks at who is there.
    private static let step = Duration.seconds(5)
    /// Between two knocks at a door that was open.
    private static let rest = Duration.seconds(60)

    let threadName = "bramble-ports"

    init(facts: Facts, mailbox: Mailbox) throws(SystemError) {
        (self.facts, self.mailbox) = (facts, mailbox)
        ended = try WakeUp()
    }

    func end() { ended.signal() }

    func work() {
        var (known, suspected, closed): (Set<SocketAddress>, Set<SocketAddress>, Set<SocketAddress>) = ([], [], [])
        var (askedAt, wasCutOff) = (Instant.zero, false)
        while !ended.wait(until: MonotonicClock.now().advanced(by: Self.step)) {
            let members = facts.now.node?.releaseSources ?? []
            let doors = Set(members.map(\.door))
            let isDue = askedAt.advanced(by: Self.rest) <= MonotonicClock.now()
            guard isDue || doors != known || !suspected.isEmpty else { continue }
            guard let answers = PortKnocks.answers(at: Array(doors), until: ended) else { continue }
            (known, askedAt) = (doors, MonotonicClock.now())
            // A node that has just started, or is about to end, is not behind a firewall.
            let unanswered = Set(answers.filter { $0.value != .accepted }.keys)
            let before = closed
            (closed, suspected) = (unanswered.intersection(suspected), unanswered)
            let isCutOff = !doors.isEmpty && closed == doors
            guard closed != before || isCutOff != wasCutOff else { continue }
            wasCutOff = isCutOff
            let names = members.filter { closed.contains($0.door) }.map(\.name).sorted(by: NameOrder.isBefore)
            facts.update { $0.closedPorts = names }
            mailbox.post(.cutFromReleases(isCutOff))
        }
    }
}

extension NodeSnapshot {
    /// The members that this node could get a release from, and where.
    fileprivate var releaseSources: [(name: String, door: SocketAddress)] {
        members.compactMap { member in
            guard member.id != session.node, member.state == .alive, member.info.sharesSite,
                let address = member.address
            else { return nil }
            return (member.info.name, ReleasePort.of(address))
        }
    }
}
