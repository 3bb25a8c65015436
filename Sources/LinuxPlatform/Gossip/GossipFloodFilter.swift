internal import CLinux
internal import Wire

/// Who is let into the queue of a gossip socket while more arrives than is read.
///
/// What finds the queue full is lost, whoever sent it: a flood would take the places of the leader's advertisements. So
/// the kernel lets in what comes from a member's address, and of the rest one datagram in eight, chosen by chance; in 64,
/// and so on, until reading keeps up. Once a second it tries with more, for strangers may be new members. Where no member
/// is known all are strangers, and let in alike.
struct GossipFloodFilter {
    private static let relaxInterval = Duration.seconds(1)
    /// What came in before a step has been read by then.
    private static let tightenInterval = Duration.milliseconds(20)
    private static let maxLevel = 4

    private let socket: Int32
    private let requiredPrefix: [UInt8]
    /// Where the IP header has the last four bytes of the source.
    private let sourceOffset: Int32
    /// These bytes of the members' addresses. An IPv6 address that ends alike is easily had; so is a member's own name by
    /// whoever forges it.
    private var memberSuffixes: Set<UInt32> = []
    private var level = 0
    private var changedAt = Instant(nanoseconds: 0)

    /// For a socket that lets in whatever begins with these bytes.
    init(to socket: Int32, isIPv4: Bool, requiredPrefix: [UInt8]) {
        (self.socket, self.requiredPrefix) = (socket, requiredPrefix)
        sourceOffset = isIPv4 ? 12 : 20
    }

    /// To be called before the queue is read: lets fewer strangers in if much waits.
    mutating func tightenIfCongested() {
        guard level < Self.maxLevel, !memberSuffixes.isEmpty, bramble_is_crowded(socket) != 0 else { return }
        let now = MonotonicClock.now()
        if now >= changedAt.advanced(by: Self.tightenInterval) { setLevel(to: level + 1, at: now) }
    }

    /// To be called several times a second, with the members' addresses.
    mutating func update(members addresses: Set<IPAddress>, at now: Instant) {
        let before = memberSuffixes
        memberSuffixes = Set(addresses.map(Self.suffix))
        guard level > 0 else { return }
        if now >= changedAt.advanced(by: Self.relaxInterval) {
            setLevel(to: level - 1, at: now)
        } else if memberSuffixes != before {
            _ = attach(level)
        }
    }

    private static func suffix(of address: IPAddress) -> UInt32 {
        switch address {
        case .v4(let number): number
        case .v6(_, let low): UInt32(truncatingIfNeeded: low)
        }
    }

    /// Where the kernel has no memory for it, it stays as it was, and is tried again.
    private mutating func setLevel(to level: Int, at now: Instant) {
        guard attach(level) else { return }
        (self.level, changedAt) = (level, now)
    }

    private func attach(_ level: Int) -> Bool {
        let acceptAll = BPFFilter.accept(ifPayloadStartsWith: requiredPrefix)
        let sampling = BPFFilter.accept(
            ifPayloadStartsWith: requiredPrefix,
            then: BPFFilter.accept(
                ifWordAt: [BPFFilter.ipHeaderOffset(sourceOffset)], isOneOf: memberSuffixes.sorted(),
                else: BPFFilter.accept(oneIn: 1 << UInt32(3 * level))))
        return (try? BPFFilter.attach(level == 0 ? acceptAll : sampling, to: socket)) != nil
    }
}
