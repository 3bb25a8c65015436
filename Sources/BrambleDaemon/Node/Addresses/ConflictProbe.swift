internal import LinuxPlatform
internal import NodeCore
internal import Wire

/// Address conflict detection for the floating addresses.
///
/// It probes before this node first claims an address on a link (RFC 5227 §2.1.1; RFC 4862 §5.4 for IPv6), keeps
/// probing while a foreign device has the address, and listens for claims at all times (RFC 5227 §2.4).
///
/// A member that holds the address also replies and claims it. The node decides which hosts are foreign, once it has
/// heard from the members.
struct ConflictProbe {
    /// A host that has, or claims to have, a floating address.
    struct Claim: Hashable {
        let address: IPAddress
        let owner: MACAddress
        let interface: UInt32
    }

    private let arp: ARPWatcher
    /// The IPv4 addresses being monitored. They change when a DHCP server leases one.
    private var monitoredIPv4: [UInt32] = []
    /// Receives IPv6 neighbour discovery (NDP) packets; nil without IPv6 addresses.
    private let neighbours: NeighbourWatcher?
    /// The nonce that distinguishes this cluster's IPv6 probes from those of other hosts.
    private var nonce: [UInt8] = []
    /// The nonces of all known keys, because members may still probe with an older key's nonce.
    private var clusterNonces: [[UInt8]] = []
    /// The addresses being probed, sorted.
    private var targets: [ConflictProbeTarget] = []
    /// The index of the interface on which each address was probed.
    private var probedInterfaces: [IPAddress: UInt32] = [:]
    private var claims: Set<Claim> = []

    /// Nonces derive from the key ring rather than a node ID, which other members don't know until they have met.
    init(for addresses: [IPAddress], of ring: KeyRing, poller: Poller, token: Poller.Token) throws(SystemError) {
        let ipv6 = addresses.filter { !$0.isIPv4 }
        arp = try ARPWatcher()
        // With IPv6 disabled, no IPv6 address is held, so none can conflict.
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

    /// Derives the nonces from the keys: the newest for sending, all of them for recognizing members' probes.
    mutating func updateNonces(_ ring: KeyRing) {
        let fingerprints = ring.entries.map(\.key.fingerprint) + ring.dropped.map(\.fingerprint)
        clusterNonces = fingerprints.map { Array(($0.utf8 + Array(repeating: 0, count: 14)).prefix(14)) }
        nonce = clusterNonces.first ?? []
    }

    /// Sets the monitored IPv4 addresses; the IPv6 ones are fixed at creation. A removed address is probed again if it
    /// returns, because another host may have taken it.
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

    /// Whether the initial probing of this address is still undecided.
    func isProbing(for address: IPAddress) -> Bool { targets.contains { $0.ip == address && $0.isUndecided } }

    /// Starts probing an address, unless it has already been probed on this interface.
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

    /// Makes the next `probeIfNeeded` probe every address again.
    mutating func reset() { probedInterfaces = [:] }

    /// Keeps probing the addresses that a foreign device is believed to have, and stops for the others once they are
    /// decided.
    mutating func keepProbing(_ conflicted: [IPAddress], at now: Instant, baseInterface: (IPAddress) -> Interface?) {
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
        // Keep the order independent of the configuration's order.
        targets.sort { "\($0.ip)" < "\($1.ip)" }
    }

    /// Reads the received ARP and NDP packets and records replies and claims.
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
        // A probe is not a claim: if the address is in use, its holder's kernel replies.
        if !isProbe { claims.insert(Claim(address: ip, owner: owner, interface: interface)) }
    }

    /// Returns and clears the claims received since the last call.
    mutating func takeClaims() -> Set<Claim> {
        guard !claims.isEmpty else { return [] }
        defer { claims = [] }
        return claims
    }

    /// Sends the probes that are due and finishes completed rounds.
    /// - Parameter isHeldByMember: whether a member is known to hold an address.
    /// - Returns: the hosts that replied; nil if no round has finished.
    mutating func advance(
        at now: Instant, announcer: AddressAnnouncer, isHeldByMember: (IPAddress) -> Bool
    ) -> [Claim]? {
        guard let due = nextDeadline, due <= now else { return nil }
        // Also drains packets from before the first probe, which must not count as replies.
        receive()
        var replies: [Claim] = []
        var hasRoundEnded = false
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
                hasRoundEnded = true
            case .wait, .done: hasRoundEnded = true
            }
        }
        targets = remaining
        return hasRoundEnded ? replies : nil
    }

    /// Sends one probe. A failed send counts as packet loss, since each round has four probes.
    private func sendProbe(_ target: ConflictProbeTarget, with announcer: AddressAnnouncer) {
        switch target.ip {
        case .v4(let ip): _ = announcer.probe(ip, on: target.interface)
        case .v6: _ = announcer.solicit(target.ip, nonce: nonce, on: target.interface)
        }
    }
}
