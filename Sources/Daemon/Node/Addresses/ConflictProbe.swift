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
        /// Whether the packet answers an ARP probe.
        var isProbeReply = false
    }

    private let arp: ARPWatcher
    private let poller: Poller
    private let token: Poller.Token
    /// The addresses being monitored.
    private var monitored: [IPAddress] = []
    /// Receives IPv6 neighbour discovery (NDP) packets; nil until there is an IPv6 address. It then stays open, because
    /// closing a packet socket blocks.
    private var neighbours: NeighbourWatcher?
    /// Runs a call that may block.
    var runBlocking: (@escaping @Sendable () -> Void) -> Void = { $0() }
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
        (self.poller, self.token) = (poller, token)
        arp = try ARPWatcher()
        updateNonces(ring)
        try listen(for: addresses)
        try poller.add(arp.descriptor, token: token)
    }

    /// Sets the addresses whose packets the sockets receive.
    private mutating func listen(for addresses: [IPAddress]) throws(SystemError) {
        try arp.listen(for: addresses.compactMap { if case .v4(let ip) = $0 { ip } else { nil } })
        let ipv6 = addresses.filter { !$0.isIPv4 }
        if let neighbours {
            try neighbours.listen(for: ipv6)
        } else if !ipv6.isEmpty, let watcher = try? NeighbourWatcher(for: ipv6) {
            // With IPv6 disabled there is no watcher. No IPv6 address is held then, so none can conflict.
            try poller.add(watcher.descriptor, token: token)
            neighbours = watcher
        }
        monitored = addresses
    }

    /// Derives the nonces from the keys: the newest for sending, all of them for recognizing members' probes.
    mutating func updateNonces(_ ring: KeyRing) {
        let fingerprints = ring.entries.map(\.key.fingerprint) + ring.dropped.map(\.fingerprint)
        clusterNonces = fingerprints.map { Array(($0.utf8 + Array(repeating: 0, count: 14)).prefix(14)) }
        nonce = clusterNonces.first ?? []
    }

    /// Sets the monitored addresses. A removed address is probed again if it returns, because another host may have
    /// taken it.
    mutating func monitor(_ addresses: [IPAddress]) throws(SystemError) {
        probedInterfaces = probedInterfaces.filter { addresses.contains($0.key) }
        targets.removeAll { !addresses.contains($0.ip) }
        if addresses != monitored { try listen(for: addresses) }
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
        if let neighbours, !target.ip.isIPv4 { runBlocking { neighbours.join(target.ip, on: target.interface.index) } }
        targets.append(target)
        // Keep the order independent of the configuration's order.
        targets.sort { "\($0.ip)" < "\($1.ip)" }
    }

    /// Reads the received ARP and NDP packets and records replies and claims.
    mutating func receive() {
        for received in arp.drain().packets {
            let (packet, interface) = (received.packet, received.interface)
            var claim = Claim(address: .v4(packet.senderIP), owner: packet.senderMAC, interface: interface)
            claim.isProbeReply = packet.targetIP == 0
            record(claim, isProbe: false)
        }
        for received in neighbours?.drain() ?? []
        where !(received.claim.isProbe && clusterNonces.contains(received.claim.nonce)) {
            let claim = Claim(address: received.claim.ip, owner: received.mac, interface: received.interface)
            record(claim, isProbe: received.claim.isProbe)
        }
    }

    private mutating func record(_ claim: Claim, isProbe: Bool) {
        for index in targets.indices {
            targets[index].recordReply(claim.address, from: claim.owner, on: claim.interface)
        }
        // A probe is not a claim: if the address is in use, its holder's kernel replies.
        if !isProbe { claims.insert(claim) }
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
