public import Wire

/// Probes TCP ports on several machines concurrently, blocking the calling thread.
public enum PortProbeBatch {
    private static let cancellationToken = Poller.Token(.max)

    /// Returns the outcome for each address within a few seconds; nil if `cancellation` is signalled first or polling
    /// fails.
    public static func run(
        addresses: [SocketAddress], cancelledBy cancellation: EventFD? = nil
    ) -> [SocketAddress: RemotePortProber.Outcome]? {
        let prober = RemotePortProber()
        var outcomes: [SocketAddress: RemotePortProber.Outcome] = [:]
        guard let poller = try? Poller() else { return nil }
        if let cancellation { try? poller.add(cancellation.descriptor, token: cancellationToken) }
        func record(_ outcome: RemotePortProber.Outcome?, _ token: Poller.Token) {
            if let outcome { outcomes[addresses[Int(token.rawValue)]] = outcome }
        }
        for (index, address) in addresses.enumerated() {
            let token = Poller.Token(UInt64(index))
            record(
                prober.startProbe(
                    at: address, checkingLiveness: false, token: token, with: poller, now: MonotonicClock.now()), token)
        }
        while let deadline = prober.nextDeadline {
            guard let ready = try? poller.wait(until: deadline) else { return nil }
            for event in ready {
                if event.token == cancellationToken { return nil }
                record(prober.handleEvent(event.token, with: poller, at: MonotonicClock.now()), event.token)
            }
            for (token, outcome) in prober.expireProbes(at: MonotonicClock.now()) { record(outcome, token) }
        }
        return outcomes
    }
}
