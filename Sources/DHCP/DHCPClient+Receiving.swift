public import Wire

extension DHCPClient {
    /// Why a message changed nothing.
    public enum IgnoreReason: String, Hashable, Sendable, CustomStringConvertible {
        /// No message of the protocol, or a damaged one.
        case malformed = "malformed DHCP message"
        /// An answer to another question or another client.
        case notForUs = "DHCP answer to another client"
        /// Nothing of the kind is waited for.
        case unexpected = "unexpected DHCP answer"

        /// The reason in a few words.
        public var description: String { rawValue }
    }

    /// A message came in to UDP port 68, in a frame from this Ethernet address.
    public mutating func receive(_ bytes: [UInt8], from sourceMAC: [UInt8], at now: Instant) -> [Action] {
        let message: DHCPMessage
        do { message = try DHCPMessage(decoding: bytes) } catch { return [.ignored(.malformed)] }
        guard isForUs(message) else { return [.ignored(.notForUs)] }
        switch message.messageType {
        case .offer where state == .selecting: return handle(offer: message, from: sourceMAC, at: now)
        case .ack where state != .selecting && isExpected(message):
            return handle(acknowledgement: message, from: sourceMAC, at: now)
        case .nak where state != .selecting && isFromOurServer(message): return handleNak(message, at: now)
        default: return [.ignored(.unexpected)]
        }
    }

    private func isForUs(_ message: DHCPMessage) -> Bool {
        message.operation == .reply && message.transactionID == transactionID && isAwaitingReply
            && message.hardwareAddress == identity.hardwareAddress
            // Servers that return the identifier (RFC 6842) must return this one.
            && message.options.clientIdentifier.map { $0 == identity.clientIdentifier } ?? true
    }

    private mutating func handle(offer message: DHCPMessage, from sourceMAC: [UInt8], at now: Instant) -> [Action] {
        do {
            offer = try DHCPLease(message, from: sourceMAC, in: constraints, at: now)
        } catch {
            return [.unusable(error)]
        }
        return enter(.requesting, at: now)
    }

    /// Whether it gives the address that was asked for. Another one would be a surprise, and no answer.
    private func isExpected(_ message: DHCPMessage) -> Bool {
        let requested = state == .requesting ? offer?.address : state == .rebooting ? preferredAddress : lease?.address
        return message.yourAddress == requested && isFromOurServer(message)
    }

    /// While one server is asked, no other has a say; a question to all of them any may answer.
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
            enterBound(until: lease.renewAt)
            return [.bound(lease)]
        } catch {
            // A remembered address that makes no sense here any more; the lease that is renewed stays until its end.
            guard state == .rebooting || state == .requesting else { return [.unusable(error)] }
            preferredAddress = nil
            rejectionCount += 1
            backOff(for: nakBackoff, at: now)
            return [.unusable(error)]
        }
    }

    private mutating func handleNak(_ message: DHCPMessage, at now: Instant) -> [Action] {
        let serverMessage = Self.printable(message.options.errorMessage ?? [])
        let isRebooting = state == .rebooting
        rejectionCount += 1
        let actions = lease == nil ? reportNak(serverMessage) : [dropLease(.revoked(serverMessage))]
        preferredAddress = nil
        // The first time at once: a server that knows the client no more has another address for it.
        if isRebooting || rejectionCount == 1 { return actions + discover(at: now) }
        backOff(for: nakBackoff, at: now)
        return actions
    }

    /// What is told of a refusal that takes nothing away. One offer that another client was quicker to take is no news.
    private func reportNak(_ serverMessage: String) -> [Action] {
        if state == .rebooting { return preferredAddress.map { [.rebootRejected($0, serverMessage)] } ?? [] }
        guard rejectionCount > 1, let offer else { return [] }
        return [.unusable(.withdrawn(offer.address))]
    }

    /// A server that offers and then refuses must not be asked in a circle.
    private var nakBackoff: Duration { .seconds(4 << min(max(0, rejectionCount - 1), 4)) }

    /// A server's words, fit for a log: printable ASCII, and not many.
    private static func printable(_ bytes: [UInt8]) -> String {
        String(decoding: bytes.prefix(100).filter { (0x20...0x7E).contains($0) }, as: UTF8.self)
    }
}
