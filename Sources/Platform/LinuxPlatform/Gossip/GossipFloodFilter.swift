internal import CLinux
internal import Wire

/// Sheds load from unknown sources with a BPF filter while a gossip socket receives faster than it is read.
///
/// A full receive queue drops datagrams from any sender, so a flood would displace the leader's advertisements. Under
/// load, the filter accepts everything from member addresses and a random 1 in 8 of the rest, then 1 in 64 and so on,
/// until reading keeps up. It relaxes by one level per second, because unknown sources may be new members. While no
/// member is known, all sources are treated alike.
struct GossipFloodFilter {
    private static let relaxInterval = Duration.seconds(1)
    /// The minimum time between two level increases, enough to drain what was queued before the last change.
    private static let tightenInterval = Duration.milliseconds(20)
    private static let maxLevel = 4

    private let socket: Int32
    private let requiredPrefix: [UInt8]
    /// The offset of the source address's last four bytes in the IP header.
    private let sourceOffset: Int32
    /// The last four bytes of each member's address. This is no authentication: an IPv6 address with the same suffix is
    /// easy to get, and a source address can be spoofed.
    private var memberSuffixes: Set<UInt32> = []
    /// Unknown sources are sampled at 1 in 8^level; 0 accepts all.
    private var level = 0
    private var changedAt = Instant(nanoseconds: 0)

    /// Creates a filter for a socket that accepts datagrams starting with `requiredPrefix`.
    init(socket: Int32, isIPv4: Bool, requiredPrefix: [UInt8]) {
        (self.socket, self.requiredPrefix) = (socket, requiredPrefix)
        sourceOffset = isIPv4 ? 12 : 20
    }

    /// Raises the level if the receive queue is more than half full. Call this before reading the socket.
    mutating func tightenIfCongested() {
        guard level < Self.maxLevel, !memberSuffixes.isEmpty, bramble_is_queue_half_full(socket) != 0 else { return }
        let now = MonotonicClock.now()
        if now >= changedAt.advanced(by: Self.tightenInterval) { setLevel(to: level + 1, at: now) }
    }

    /// Updates the member addresses and lowers the level when due. Call this several times a second.
    mutating func update(members addresses: Set<IPAddress>, at now: Instant) {
        let oldSuffixes = memberSuffixes
        memberSuffixes = Set(addresses.map(Self.suffix))
        guard level > 0 else { return }
        if now >= changedAt.advanced(by: Self.relaxInterval) {
            setLevel(to: level - 1, at: now)
        } else if memberSuffixes != oldSuffixes {
            _ = attach(level)
        }
    }

    private static func suffix(of address: IPAddress) -> UInt32 {
        switch address {
        case .v4(let number): number
        case .v6(_, let low): UInt32(truncatingIfNeeded: low)
        }
    }

    /// Switches to a new level. If the kernel has no memory for the filter, the old level stays and a later call
    /// retries.
    private mutating func setLevel(to level: Int, at now: Instant) {
        guard attach(level) else { return }
        (self.level, changedAt) = (level, now)
    }

    /// Installs the BPF program for a level. Returns false if the kernel rejects it.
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
