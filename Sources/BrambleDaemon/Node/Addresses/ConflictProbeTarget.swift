internal import LinuxPlatform
internal import Wire

/// A floating address for which the LAN is asked, on one link.
///
/// One round of questions with no answer makes it free. An answer to the first round may come from the kernel of a
/// holder that has just died, for its lease lasts a second longer; so only who answers in a second round is reported.
/// After that the address is watched: a stranger that goes away does not say so.
struct ConflictProbeTarget: Sendable {
    /// What to do now.
    enum Step: Hashable, Sendable {
        /// Ask, and call again at `nextDeadline`.
        case sendProbe
        /// The round has ended, and another begins at `nextDeadline`.
        case wait
        /// The round has ended: this one has the address. Another round begins at `nextDeadline`.
        case reportConflict(MACAddress)
        /// Nobody has the address, or a member: there is nothing more to ask.
        case done
    }

    private enum Phase { case firstRound, secondRound, watching }

    let ip: IPAddress
    let interface: Interface
    /// When `advance` is to be called.
    private(set) var nextDeadline: Instant
    private var phase = Phase.firstRound
    private var probesSent = 0
    private var owner: MACAddress?

    /// RFC 5227 §1.1 asks three times over seconds. A node is to lead within one, and asks oftener in less.
    static let probesPerRound = 4
    private static let probeInterval = Duration.milliseconds(80)
    /// Longer than the lease of a holder that has died.
    private static let secondRoundDelay = Duration.milliseconds(1300)
    /// Between two rounds while a stranger has the address.
    private static let watchInterval = Duration.seconds(1)

    /// An address that this node would claim.
    init(_ ip: IPAddress, on interface: Interface, at now: Instant) {
        self.ip = ip
        self.interface = interface
        nextDeadline = now
    }

    /// An address that a stranger is known to have.
    init(watching ip: IPAddress, on interface: Interface, at now: Instant) {
        self.init(ip, on: interface, at: now)
        phase = .watching
    }

    /// Whether it is not known yet who has the address: until then it is not claimed.
    var isUndecided: Bool { phase != .watching }

    /// Somebody on `link` says that `address` is theirs. It counts as an answer only to a question.
    mutating func recordReply(_ address: IPAddress, from mac: MACAddress, on link: UInt32) {
        guard probesSent > 0, address == ip, link == interface.index, mac != interface.mac else { return }
        owner = mac
    }

    /// `nextDeadline` has come. `isHeldByMember`: whether a member is heard to hold the address.
    mutating func advance(at now: Instant, isHeldByMember: Bool) -> Step {
        guard probesSent == Self.probesPerRound else {
            probesSent += 1
            nextDeadline = now.advanced(by: Self.probeInterval)
            return .sendProbe
        }
        let responder = isHeldByMember ? nil : owner
        let endedPhase = phase
        probesSent = 0
        owner = nil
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
