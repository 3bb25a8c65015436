public import Wire

/// A DHCP client for one address: the state machine of RFC 2131 §4.4. It performs no I/O.
///
/// | state | transitions |
/// |---|---|
/// | idle | `start`: DISCOVER → selecting, or REQUEST for a remembered address → rebooting; `resume` → bound |
/// | selecting | first usable OFFER: REQUEST → requesting; timeout: retransmit with backoff, indefinitely |
/// | requesting | ACK → bound; NAK → selecting, via backingOff from the second on; third timeout → selecting |
/// | rebooting | ACK → bound; NAK or second timeout → selecting |
/// | bound | T1: unicast REQUEST → renewing; `rebind` → rebinding |
/// | renewing | ACK → bound; NAK: lease lost, then as in requesting; T2: broadcast REQUEST → rebinding |
/// | rebinding | ACK → bound; NAK: lease lost, then as in requesting; expiry: lease lost → selecting |
/// | backingOff | end of the backoff → selecting |
public struct DHCPClient: Sendable {
    /// How the client identifies itself to servers.
    public struct Identity: Hashable, Sendable {
        /// The client identifier (option 61).
        public var clientIdentifier: [UInt8]
        /// The six-byte MAC address for `chaddr`.
        public var hardwareAddress: [UInt8]
        /// A second `chaddr`, to try when a server refuses the address to the first.
        public var fallbackHardwareAddress: [UInt8]?
        /// Whether to ask for broadcast replies.
        public var wantsBroadcast: Bool
        /// The host name that servers display (option 12).
        public var hostName: String

        /// Creates an identity.
        public init(clientIdentifier: [UInt8], hardwareAddress: [UInt8], wantsBroadcast: Bool, hostName: String) {
            self.clientIdentifier = clientIdentifier
            self.hardwareAddress = hardwareAddress
            self.wantsBroadcast = wantsBroadcast
            self.hostName = hostName
        }
    }

    /// An IPv4 subnet of the link.
    public struct Network: Hashable, Sendable {
        /// Any address in the subnet.
        public var address: UInt32
        /// The prefix length in bits.
        public var prefix: UInt8

        /// Creates the subnet that contains `address`. `prefix` is capped at 32.
        public init(address: UInt32, prefix: UInt8) {
            self.address = address
            self.prefix = min(prefix, 32)
        }

        /// Whether `other` is in the subnet.
        public func contains(_ other: UInt32) -> Bool { prefix == 0 || (address ^ other) >> (32 - UInt32(prefix)) == 0 }

        /// Whether `other` is the subnet's network or broadcast address.
        func isReserved(_ other: UInt32) -> Bool {
            guard prefix < 31 else { return false }
            let mask = UInt32.max >> UInt32(prefix)
            return other & mask == 0 || other & mask == mask
        }
    }

    /// The conditions that an offered address must meet.
    public struct AddressConstraints: Hashable, Sendable {
        /// The subnets of the link. An address outside all of them is rejected.
        public var networks: [Network]
        /// The cluster nodes' own addresses, which are rejected.
        public var nodeAddresses: Set<UInt32>

        /// Creates address constraints.
        public init(networks: [Network], nodeAddresses: Set<UInt32>) {
            self.networks = networks
            self.nodeAddresses = nodeAddresses
        }
    }

    /// The destination of an outgoing message.
    public enum Destination: Hashable, Sendable {
        /// Broadcast to all servers on the link, from 0.0.0.0.
        case broadcast
        /// Unicast to the server with this IP and MAC address, from the address that is being renewed.
        case server(UInt32, hardwareAddress: [UInt8], from: UInt32)
    }

    /// An effect for the caller to perform, or an event to report.
    public enum Action: Hashable, Sendable {
        /// Send this from UDP port 68 to port 67.
        case send([UInt8], to: Destination)
        /// A lease was acquired or extended.
        case bound(DHCPLease)
        /// The lease was lost. The client starts over by itself.
        case lost(LossReason)
        /// This many requests of the current acquisition attempt have timed out.
        case unanswered(Int)
        /// An offer or ACK is unusable, or the server repeatedly withdraws its offer.
        case unusable(DHCPLease.OfferError)
        /// The server rejected the remembered address, with this message (possibly empty). The client asks for another.
        case rebootRejected(UInt32, String)
        /// A message was ignored.
        case ignored(IgnoreReason)
    }

    /// Why an address was lost.
    public enum LossReason: Hashable, Sendable, CustomStringConvertible {
        /// The server sent a DHCPNAK with this message, which may be empty.
        case revoked(String)
        /// No server renewed the lease before it expired.
        case expired
        /// Another host uses the address, so the client sent a DHCPDECLINE.
        case declined

        /// A human-readable explanation.
        public var description: String {
            switch self {
            case .revoked(let text): "the DHCP server took it back\(text.isEmpty ? "" : " (\(text))")"
            case .expired: "no DHCP server renewed the lease"
            case .declined: "another device is using it"
            }
        }
    }

    /// The client states of RFC 2131 §4.4, plus `backingOff`: the delay before the next DHCPDISCOVER.
    public enum State: String, Hashable, Sendable {
        case idle, selecting, requesting, rebooting, bound, renewing, rebinding
        case backingOff = "pausing"
    }

    /// How the client identifies itself to servers.
    public let identity: Identity
    /// The conditions that an offered address must meet.
    public var constraints: AddressConstraints
    /// The current state.
    public internal(set) var state = State.idle
    /// The current lease, if any.
    public internal(set) var lease: DHCPLease?
    /// How many requests of the current acquisition attempt have timed out.
    public internal(set) var unansweredCount = 0
    /// When the current state's timer expires: a retransmission, T1 or the end of a backoff.
    var timerDeadline: Instant?
    /// The `chaddr` of the last message.
    public internal(set) var hardwareAddress: [UInt8]
    var transactionID: UInt32 = 0
    /// When the current transaction started.
    var transactionStartedAt = Instant.zero
    var lastSentAt = Instant.zero
    /// The `secs` field of the last DHCPDISCOVER.
    var discoverSeconds: UInt16 = 0
    /// How many messages have been sent in the current state.
    var transmissionCount = 0
    /// The number of consecutive NAKs and unusable ACKs.
    var rejectionCount = 0
    /// How often a server has refused the first `chaddr` in this transaction.
    var refusalCount = 0
    /// Whether the lease outlasts a NAK in this transaction.
    var toleratesNak = false
    /// The address to ask for: the current or the previous one.
    var preferredAddress: UInt32?
    /// The offer that the client is requesting.
    public internal(set) var offer: DHCPLease?
    var random: SeededGenerator

    /// Creates an idle client. `random` supplies the transaction IDs and the retransmission jitter.
    public init(_ identity: Identity, constraints: AddressConstraints, random: SeededGenerator) {
        self.identity = identity
        hardwareAddress = identity.hardwareAddress
        self.constraints = constraints
        self.random = random
    }

    /// When to call `deadlineReached(at:)`; nil while idle.
    public var nextDeadline: Instant? {
        guard let lease, state == .bound || state == .renewing || state == .rebinding else { return timerDeadline }
        return min(timerDeadline ?? lease.expiresAt, lease.expiresAt)
    }

    /// Whether the client is waiting for a server's reply.
    public var isAwaitingReply: Bool {
        switch state {
        case .idle, .bound, .backingOff: false
        case .selecting, .requesting, .rebooting, .renewing, .rebinding: true
        }
    }

    // MARK: Commands

    /// Starts acquiring an address. With a `remembered` address, requests that one first (INIT-REBOOT, RFC 2131 §3.2).
    public mutating func start(remembered: UInt32?, at now: Instant) -> [Action] {
        preferredAddress = remembered
        unansweredCount = 0
        guard remembered != nil else { return discover(at: now) }
        return startTransaction(.rebooting, at: now)
    }

    /// Continues a lease that another node obtained with the same identity.
    public mutating func resume(_ lease: DHCPLease, at now: Instant) {
        self.lease = lease
        preferredAddress = lease.address
        enterBound(renewAt: lease.renewAt)
    }

    /// Asks any server to confirm the lease now, because the network may have changed (RFC 2131 §3.7).
    ///
    /// With `toleratingNak`, for a mere change of `chaddr`, a NAK returns the client to `bound` until T1.
    public mutating func rebind(toleratingNak: Bool, at now: Instant) -> [Action] {
        lease == nil ? [] : startTransaction(.rebinding, toleratingNak: toleratingNak, at: now)
    }

    /// Sends a DHCPDECLINE because another host uses the address, and starts over after ten seconds (RFC 2131 §3.1).
    public mutating func decline(at now: Instant) -> [Action] {
        guard let lease else { return [] }
        transactionID = random.next()
        var message = makeMessage(.decline)
        message.options.requestedAddress = lease.address
        message.options.serverIdentifier = lease.server
        message.options.errorMessage = Array("another machine uses the address".utf8)
        let loss = dropLease(.declined)
        backOff(for: .seconds(10), at: now)
        return [.send(message.encoded, to: .broadcast), loss]
    }

    // MARK: Transitions

    /// Starts a transaction with a new ID in `state`.
    mutating func startTransaction(_ state: State, toleratingNak: Bool = false, at now: Instant) -> [Action] {
        transactionID = random.next()
        transactionStartedAt = now
        refusalCount = 0
        toleratesNak = toleratingNak
        return enter(state, at: now)
    }

    /// Enters `state` within the current transaction, and sends its first message.
    mutating func enter(_ state: State, at now: Instant) -> [Action] {
        self.state = state
        transmissionCount = 0
        return [transmit(at: now)]
    }

    /// Starts over with a DHCPDISCOVER.
    mutating func discover(at now: Instant) -> [Action] {
        offer = nil
        return startTransaction(.selecting, at: now)
    }

    /// Enters the bound state, and sets the timer to T1.
    mutating func enterBound(renewAt: Instant) {
        state = .bound
        timerDeadline = renewAt
        offer = nil
        unansweredCount = 0
    }

    mutating func backOff(for duration: Duration, at now: Instant) {
        state = .backingOff
        timerDeadline = now.advanced(by: duration)
    }

    /// Drops the lease. Only an expired address remains the preferred one.
    mutating func dropLease(_ reason: LossReason) -> Action {
        lease = nil
        if reason != .expired { preferredAddress = nil }
        return .lost(reason)
    }
}
