internal import LinuxPlatform
internal import NodeCore
internal import Wire

/// Finds out whether somebody else on the LAN has a floating address: asks before this node claims it for the first time
/// on a link (RFC 5227 §2.1.1; for IPv6 as in RFC 4862 §5.4), goes on asking while a stranger has it, and hears who
/// claims it at any time (RFC 5227 §2.4).
///
/// A member that holds the address answers and claims too. Who is a stranger is the node's to tell, when the members
/// have been heard.
struct ConflictProbe {
    /// Someone who has, or says to have, a floating address.
    struct Claim: Hashable {
        let address: IPAddress
        let owner: MACAddress
        let interface: UInt32
    }

    private let arp: ARPWatcher
    /// The IPv4 addresses that are listened for; they change when a DHCP server gives one.
    private var monitoredIPv4: [UInt32] = []
    private let neighbours: NeighbourWatcher?
    /// Marks this cluster's questions among those of others who are about to take an IPv6 address.
    private var nonce: [UInt8] = []
    /// The marks of members that have not taken the newest key yet, or that ask as they did before they had it.
    private var clusterNonces: [[UInt8]] = []
    /// The addresses that are asked for, sorted.
    private var targets: [ConflictProbeTarget] = []
    /// The links on which the question has been asked, by address.
    private var probedInterfaces: [IPAddress: UInt32] = [:]
    private var claims: Set<Claim> = []

    /// A member's node ID would do as a mark, but is not known to others before they have met.
    init(for addresses: [IPAddress], of ring: KeyRing, poller: Poller, token: Poller.Token) throws(SystemError) {
        let ipv6 = addresses.filter { !$0.isIPv4 }
        arp = try ARPWatcher()
        // Where IPv6 is off, no address of it is held, and nobody can have it.
        neighbours = ipv6.isEmpty ? nil : try? NeighbourWatcher(for: ipv6)
        monitoredIPv4 = Self.ipv4Addresses(addresses)
        updateNonces(ring)
        try arp.listen(for: monitoredIPv4)
        try poller.add(arp.descriptor, token: token)
        if let neighbours { try poller.add(neighbours.descriptor, token: token) }
    }

    private static func ipv4Addresses(_ addresses: [IPAddress]) -> [UInt32] {
        addresses.compactMap { if case .v4(let ip) = $0 { ip } else { nil } }
    }

    /// Marks its questions by the newest of these keys, and knows those of members by any of them.
    mutating func updateNonces(_ ring: KeyRing) {
        let fingerprints = ring.entries.map(\.key.fingerprint) + ring.dropped.map(\.fingerprint)
        clusterNonces = fingerprints.map { Array(($0.utf8 + Array(repeating: 0, count: 14)).prefix(14)) }
        nonce = clusterNonces.first ?? []
    }

    /// Listens for these IPv4 addresses from now on; those of IPv6 stay as they were at the start. Another may take an
    /// address that is none of them: it is asked for anew when it comes again.
    mutating func monitor(_ addresses: [IPAddress]) throws(SystemError) {
        probedInterfaces = probedInterfaces.filter { addresses.contains($0.key) }
        targets.removeAll { !addresses.contains($0.ip) }
        let ipv4 = Self.ipv4Addresses(addresses)
        guard ipv4 != monitoredIPv4 else { return }
        try arp.listen(for: ipv4)
        monitoredIPv4 = ipv4
    }

    /// When `advance` is to be called.
    var nextDeadline: Instant? { targets.map(\.nextDeadline).min() }

    /// Whether it is not known yet who has this address.
    func isProbing(for address: IPAddress) -> Bool { targets.contains { $0.ip == address && $0.isUndecided } }

    /// Asks for an address if it has come to a link on which nobody was asked for it.
    mutating func probeIfNeeded(for ip: IPAddress, on interface: Interface?, at now: Instant) {
        guard let interface, interface.isRunning else {
            probedInterfaces[ip] = nil
            targets.removeAll { $0.ip == ip }
            return
        }
        guard probedInterfaces[ip] != interface.index else { return }
        probedInterfaces[ip] = interface.index
        targets.removeAll { $0.ip == ip }
        add(ConflictProbeTarget(ip, on: interface, at: now))
    }

    /// Asks for every address anew at the next `look`.
    mutating func reset() { probedInterfaces = [:] }

    /// Goes on asking for the addresses that a stranger is believed to have, and ends the watch over the others.
    mutating func watch(over conflicted: [IPAddress], at now: Instant, baseInterface: (IPAddress) -> Interface?) {
        guard !targets.isEmpty || !conflicted.isEmpty else { return }
        targets.removeAll { !$0.isUndecided && !conflicted.contains($0.ip) }
        for ip in conflicted where !targets.contains(where: { $0.ip == ip }) {
            guard let interface = baseInterface(ip), interface.isRunning else { continue }
            add(ConflictProbeTarget(watching: ip, on: interface, at: now))
        }
    }

    private mutating func add(_ target: ConflictProbeTarget) {
        neighbours?.join(target.ip, on: target.interface.index)
        targets.append(target)
        // One order, whatever the order of the configuration.
        targets.sort { "\($0.ip)" < "\($1.ip)" }
    }

    /// Notes who answers and who claims: what has come in.
    mutating func receive() {
        for received in arp.drain().packets {
            record(.v4(received.packet.senderIP), received.packet.senderMAC, on: received.interface, isProbe: false)
        }
        for received in neighbours?.drain() ?? []
        where !(received.claim.isProbe && clusterNonces.contains(received.claim.nonce)) {
            record(received.claim.ip, received.mac, on: received.interface, isProbe: received.claim.isProbe)
        }
    }

    private mutating func record(_ ip: IPAddress, _ owner: MACAddress, on interface: UInt32, isProbe: Bool) {
        for index in targets.indices { targets[index].recordReply(ip, from: owner, on: interface) }
        // Who asks for an address in use is answered by the kernel of its holder.
        if !isProbe { claims.insert(Claim(address: ip, owner: owner, interface: interface)) }
    }

    /// The claims that have been heard since this was last asked.
    mutating func takeClaims() -> Set<Claim> {
        guard !claims.isEmpty else { return [] }
        defer { claims = [] }
        return claims
    }

    /// Sends the probes that are due, and ends the rounds that are over.
    /// - Parameter isMembers: whether a member is heard to hold an address.
    /// - Returns: who answered; nil when no round has ended.
    mutating func advance(
        at now: Instant, announcer: AddressAnnouncer, isHeldByMember: (IPAddress) -> Bool
    ) -> [Claim]? {
        guard let due = nextDeadline, due <= now else { return nil }
        // Also what came before the first question, which is no answer to it.
        receive()
        var replies: [Claim] = []
        var hasEnded = false
        var remaining: [ConflictProbeTarget] = []
        for var target in targets {
            guard target.nextDeadline <= now else {
                remaining.append(target)
                continue
            }
            let step = target.advance(at: now, isHeldByMember: isHeldByMember(target.ip))
            if step != .done { remaining.append(target) }
            switch step {
            case .sendProbe: sendProbe(target, with: announcer)
            case .reportConflict(let owner):
                replies.append(Claim(address: target.ip, owner: owner, interface: target.interface.index))
                hasEnded = true
            case .wait, .done: hasEnded = true
            }
        }
        targets = remaining
        return hasEnded ? replies : nil
    }

    /// A question that cannot be sent is as good as lost on the way; three more follow.
    private func sendProbe(_ target: ConflictProbeTarget, with announcer: AddressAnnouncer) {
        switch target.ip {
        case .v4(let ip): _ = announcer.probe(ip, on: target.interface)
        case .v6: _ = announcer.solicit(target.ip, nonce: nonce, on: target.interface)
        }
    }
}
