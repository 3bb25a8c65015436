public import Wire

extension DHCPClient {
    /// Builds the message for the current state and schedules its retransmission.
    mutating func transmit(at now: Instant, asFallback: Bool = false) -> Action {
        // A request for an offer keeps the `chaddr` that got the offer.
        if state != .requesting {
            // A server that isn't authoritative refuses by silence.
            let isFallbackDue = asFallback || (isPastRebindingTime(now) && transmissionCount % 2 == 1)
            hardwareAddress = (isFallbackDue ? identity.fallbackHardwareAddress : nil) ?? identity.hardwareAddress
        }
        let outgoing: DHCPMessage
        var destination = Destination.broadcast
        switch state {
        case .selecting:
            var message = makeRequest(.discover, at: now)
            message.options.requestedAddress = preferredAddress
            discoverSeconds = message.seconds
            outgoing = message
        case .requesting:
            var message = makeRequest(.request, at: now)
            // Repeat the DISCOVER's `secs`, so that relays forward this to the same servers (RFC 2131 §3.1, step 3).
            message.seconds = discoverSeconds
            message.options.requestedAddress = offer?.address
            message.options.serverIdentifier = offer?.server
            outgoing = message
        case .rebooting:
            var message = makeRequest(.request, at: now)
            message.options.requestedAddress = preferredAddress
            outgoing = message
        case .renewing, .rebinding, .idle, .bound, .backingOff:
            var message = makeRequest(.request, at: now)
            message.clientAddress = lease?.address ?? 0
            outgoing = message
            if state == .renewing, let lease {
                destination = .server(lease.server, hardwareAddress: lease.serverHardwareAddress, from: lease.address)
            }
        }
        timerDeadline = retransmissionDeadline(at: now)
        transmissionCount += 1
        lastSentAt = now
        return .send(outgoing.encoded, to: destination)
    }

    private func isPastRebindingTime(_ now: Instant) -> Bool {
        state == .rebinding && lease.map { $0.rebindAt <= now } == true
    }

    /// Creates a message with only the client's identity, as allowed in those that get no reply (RFC 2131 §4.4.1, table
    /// 5).
    func makeMessage(_ messageType: DHCPMessage.MessageType) -> DHCPMessage {
        var message = DHCPMessage(
            .request, messageType, transactionID: transactionID, hardwareAddress: hardwareAddress)
        message.options.clientIdentifier = identity.clientIdentifier
        return message
    }

    /// Creates a message that expects a reply: a DHCPDISCOVER or DHCPREQUEST.
    private func makeRequest(_ messageType: DHCPMessage.MessageType, at now: Instant) -> DHCPMessage {
        var message = makeMessage(messageType)
        message.seconds = UInt16(clamping: transactionStartedAt.duration(to: now).components.seconds)
        message.wantsBroadcast = identity.wantsBroadcast
        message.options.hostName = Array(identity.hostName.utf8)
        message.options.maxMessageSize = 1500
        message.options.parameterRequestList = [
            OptionCode.subnetMask, OptionCode.router, OptionCode.leaseTime, OptionCode.serverIdentifier,
            OptionCode.renewalTime,
            OptionCode.rebindingTime,
        ]
        return message
    }

    /// When to retransmit.
    ///
    /// While acquiring an address or confirming it before T2: after 4 s, 8 s, … 64 s, each ±1 s (RFC 2131 §4.1). While
    /// renewing or rebinding: after half the time to the next state, but at least a minute (§4.4.5), or a tenth of the
    /// lease if that is shorter.
    private mutating func retransmissionDeadline(at now: Instant) -> Instant {
        if let lease, state == .renewing || isPastRebindingTime(now) {
            let end = state == .renewing ? lease.rebindAt : lease.expiresAt
            let delay = max(now.duration(to: end) / 2, min(.seconds(60), lease.duration / 10))
            return min(now.advanced(by: delay), end)
        }
        let base = Backoff(from: .seconds(4), to: .seconds(64)).delay(doublings: transmissionCount)
        return now.advanced(by: base + .milliseconds(Int.random(in: -1000...1000, using: &random)))
    }

    /// Runs the timer that is due. Call at or after `nextDeadline`.
    public mutating func deadlineReached(at now: Instant) -> [Action] {
        if let lease, lease.expiresAt <= now {
            let loss = dropLease(.expired)
            unansweredCount = 0
            return [loss] + discover(at: now)
        }
        guard let due = timerDeadline, due <= now else { return [] }
        switch state {
        case .idle: return []
        case .bound: return startTransaction(.renewing, at: now)
        case .renewing where (lease?.rebindAt ?? now) <= now: return enter(.rebinding, at: now)
        case .renewing, .rebinding: return [transmit(at: now)]
        case .backingOff: return discover(at: now)
        case .requesting where transmissionCount >= 3: return recordTimeout() + discover(at: now)
        case .rebooting where transmissionCount >= 2: return recordTimeout() + discover(at: now)
        case .requesting: return [transmit(at: now)]
        case .selecting, .rebooting: return recordTimeout() + [transmit(at: now)]
        }
    }

    /// Counts an unanswered request, and returns the action that reports it.
    private mutating func recordTimeout() -> [Action] {
        unansweredCount += 1
        return [.unanswered(unansweredCount)]
    }
}
