internal import LinuxPlatform
internal import Wire

/// The state of conflict probing for one floating address on one link.
///
/// The address is free after one round of probes without a reply. A reply in the first round may come from the kernel
/// of a holder that has just died, whose address lives a second longer, so only a reply in the second round is
/// reported. After that, probing continues, because a foreign device leaves without notice.
struct ConflictProbeTarget: Sendable {
    /// The action for the caller to take.
    enum Step: Hashable, Sendable {
        /// Send a probe, and call again at `nextDeadline`.
        case sendProbe
        /// The round has ended; another starts at `nextDeadline`.
        case wait
        /// The round has ended, and this host has the address. Another round starts at `nextDeadline`.
        case reportConflict(MACAddress)
        /// The address is free or held by a member, so probing is finished.
        case done
    }

    private enum Phase { case firstRound, secondRound, watching }

    let ip: IPAddress
    let interface: Interface
    /// When `advance` is to be called.
    private(set) var nextDeadline: Instant
    private var phase = Phase.firstRound
    private var probesSent = 0
    /// The host that has replied in the current round.
    private var responderMAC: MACAddress?

    /// RFC 5227 §1.1 sends three probes over several seconds. A node must lead within one second, so it sends more,
    /// faster.
    static let probesPerRound = 4
    private static let probeInterval = Duration.milliseconds(80)
    /// Longer than the lifetime of a dead holder's address.
    private static let secondRoundDelay = Duration.milliseconds(1300)
    /// The interval between rounds while a foreign device has the address.
    private static let watchInterval = Duration.seconds(1)

    /// Starts probing an address that this node wants to claim.
    init(_ ip: IPAddress, on interface: Interface, at now: Instant) {
        self.ip = ip
        self.interface = interface
        nextDeadline = now
    }

    /// Starts watching an address that a foreign device is known to have.
    init(watching ip: IPAddress, on interface: Interface, at now: Instant) {
        self.init(ip, on: interface, at: now)
        phase = .watching
    }

    /// Whether the first two rounds are still running. The address isn't claimed until they finish.
    var isUndecided: Bool { phase != .watching }

    /// Records that a host on `interfaceIndex` claims `address`. This counts as a reply only after a probe was sent.
    mutating func recordReply(_ address: IPAddress, from mac: MACAddress, on interfaceIndex: UInt32) {
        guard probesSent > 0, address == ip, interfaceIndex == interface.index, mac != interface.mac else { return }
        responderMAC = mac
    }

    /// Takes the next step at `nextDeadline`. `isHeldByMember` says whether a member is known to hold the address.
    /// A target that is being watched never returns `.done`: the caller decides when to stop.
    mutating func advance(at now: Instant, isHeldByMember: Bool) -> Step {
        guard probesSent == Self.probesPerRound else {
            probesSent += 1
            nextDeadline = now.advanced(by: Self.probeInterval)
            return .sendProbe
        }
        let responder = isHeldByMember ? nil : responderMAC
        let endedPhase = phase
        probesSent = 0
        responderMAC = nil
        switch (endedPhase, responder) {
        case (.firstRound, nil), (.secondRound, nil): return .done
        case (.firstRound, _):
            phase = .secondRound
            nextDeadline = now.advanced(by: Self.secondRoundDelay)
            return .wait
        case (_, let responder):
            phase = .watching
            nextDeadline = now.advanced(by: Self.watchInterval)
            return responder.map { .reportConflict($0) } ?? .wait
        }
    }
}
