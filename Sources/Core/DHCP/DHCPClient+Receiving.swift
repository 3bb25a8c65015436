public import Wire

extension DHCPClient {
    /// Why a message was ignored.
    public enum IgnoreReason: String, Hashable, Sendable, CustomStringConvertible {
        /// Not a valid DHCP message.
        case malformed = "malformed DHCP message"
        /// A reply to another transaction or another client.
        case notForUs = "DHCP answer to another client"
        /// A message that the current state does not expect.
        case unexpected = "unexpected DHCP answer"

        /// A short, human-readable explanation.
        public var description: String { rawValue }
    }

    /// Handles a message received on UDP port 68, in an Ethernet frame from `sourceMAC`.
    public mutating func receive(_ bytes: [UInt8], from sourceMAC: [UInt8], at now: Instant) -> [Action] {
        guard let message = try? DHCPMessage(decoding: bytes) else { return [.ignored(.malformed)] }
        guard isForUs(message) else { return [.ignored(.notForUs)] }
        switch message.messageType {
        case .offer where state == .selecting: return handle(offer: message, from: sourceMAC, at: now)
        case .ack where state != .selecting && isExpected(message):
            return handle(acknowledgement: message, from: sourceMAC, at: now)
        case .nak where state != .selecting && isFromOurServer(message):
            // A NAK for the fallback `chaddr` alone says nothing about the lease.
            if usesFallback && refusalCount == 0 { return [.ignored(.unexpected)] }
            return retryAsFallback(at: now) ?? handleNak(message, at: now)
        default: return [.ignored(.unexpected)]
        }
    }

    /// Whether a message is a reply to the outstanding transaction of this client.
    private func isForUs(_ message: DHCPMessage) -> Bool {
        message.operation == .reply && message.transactionID == transactionID && isAwaitingReply
            && message.hardwareAddress == hardwareAddress
            // A server that echoes the client identifier (RFC 6842) must echo ours.
            && message.options.clientIdentifier.map { $0 == identity.clientIdentifier } ?? true
    }

    private var usesFallback: Bool { hardwareAddress != identity.hardwareAddress }

    /// Repeats a refused message with the fallback `chaddr`. Returns nil if the refusal stands, as every third does,
    /// because DHCP snooping may drop the repetitions.
    private mutating func retryAsFallback(at now: Instant) -> [Action]? {
        guard identity.fallbackHardwareAddress != nil, !usesFallback, state != .requesting else { return nil }
        refusalCount += 1
        guard refusalCount % 3 != 0 else { return nil }
        if refusalCount == 1 { unansweredCount = 0 }
        // The repetition doesn't advance the backoff.
        transmissionCount -= 1
        return [transmit(at: now, asFallback: true)]
    }

    private mutating func handle(offer message: DHCPMessage, from sourceMAC: [UInt8], at now: Instant) -> [Action] {
        let isOtherAddress = preferredAddress != nil && preferredAddress != message.yourAddress
        if isOtherAddress || constraints.nodeAddresses.contains(message.yourAddress) {
            if let actions = retryAsFallback(at: now) { return actions }
        }
        if isOtherAddress && usesFallback {
            // Neither `chaddr` gets the previous address, so a new one should belong to the first.
            preferredAddress = nil
            return discover(at: now)
        }
        do {
            offer = try DHCPLease(message, from: sourceMAC, in: constraints, at: now)
        } catch {
            return [.unusable(error)]
        }
        return enter(.requesting, at: now)
    }

    /// Whether an ACK grants the requested address and comes from an acceptable server.
    private func isExpected(_ message: DHCPMessage) -> Bool {
        let requested = state == .requesting ? offer?.address : state == .rebooting ? preferredAddress : lease?.address
        return message.yourAddress == requested && isFromOurServer(message)
    }

    /// Whether the server is acceptable: only the chosen one while requesting or renewing, otherwise any.
    private func isFromOurServer(_ message: DHCPMessage) -> Bool {
        switch state {
        case .requesting: message.options.serverIdentifier == offer?.server
        case .renewing: message.options.serverIdentifier == lease?.server
        default: message.options.serverIdentifier != nil
        }
    }

    private mutating func handle(
        acknowledgement message: DHCPMessage, from sourceMAC: [UInt8], at now: Instant
    ) -> [Action] {
        do {
            let lease = try DHCPLease(message, from: sourceMAC, in: constraints, at: lastSentAt)
            self.lease = lease
            preferredAddress = lease.address
            rejectionCount = 0
            enterBound(renewAt: lease.renewAt)
            return [.bound(lease)]
        } catch {
            // A newly requested address is unusable, so back off. A lease that is being renewed stays valid until it
            // expires.
            guard state == .rebooting || state == .requesting else { return [.unusable(error)] }
            preferredAddress = nil
            rejectionCount += 1
            backOff(for: Self.nakBackoff.delay(doublings: rejectionCount - 1), at: now)
            return [.unusable(error)]
        }
    }

    private mutating func handleNak(_ message: DHCPMessage, at now: Instant) -> [Action] {
        if toleratesNak, let lease {
            enterBound(renewAt: lease.renewAt)
            return []
        }
        let serverMessage = Self.sanitized(message.options.errorMessage ?? [])
        let isRebooting = state == .rebooting
        rejectionCount += 1
        let actions = lease == nil ? actionsReportingNak(serverMessage) : [dropLease(.revoked(serverMessage))]
        preferredAddress = nil
        // Retry at once after the first NAK: a server that has forgotten the client will offer another address.
        if isRebooting || rejectionCount == 1 { return actions + discover(at: now) }
        backOff(for: Self.nakBackoff.delay(doublings: rejectionCount - 1), at: now)
        return actions
    }

    /// The actions that report a NAK while there is no lease. One offer lost to a faster client is not worth reporting.
    private func actionsReportingNak(_ serverMessage: String) -> [Action] {
        if state == .rebooting { return preferredAddress.map { [.rebootRejected($0, serverMessage)] } ?? [] }
        guard rejectionCount > 1, let offer else { return [] }
        return [.unusable(.withdrawn(offer.address))]
    }

    /// Keeps a server that offers and then sends a NAK from causing a tight loop.
    private static let nakBackoff = Backoff(from: .seconds(4), to: .seconds(64))

    /// Sanitizes a server's message for logging: printable ASCII only, at most 100 bytes.
    private static func sanitized(_ bytes: [UInt8]) -> String {
        String(decoding: bytes.prefix(100).filter { (0x20...0x7E).contains($0) }, as: UTF8.self)
    }
}
