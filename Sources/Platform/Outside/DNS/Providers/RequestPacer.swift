/// Spaces a provider's requests, and sends none while the provider has asked for a pause.
actor RequestPacer {
    private let interval: Duration
    private var nextRequest = ContinuousClock.now
    private var pauseEnd = ContinuousClock.now

    init(interval: Duration) { self.interval = interval }

    /// Waits for a slot and sends `request`. Throws `throttled` during a pause.
    func send(
        _ request: OutsideHTTPRequest, to provider: String, over http: any OutsideHTTPTransport
    ) async throws(DNSProviderError) -> OutsideHTTPResponse {
        try checkPause()
        let slot = max(nextRequest, .now)
        nextRequest = slot + interval
        guard (try? await Task.sleep(until: slot)) != nil else { throw .transient("the request was cancelled") }
        try checkPause()
        do {
            return try await http.send(request)
        } catch {
            throw .transient("\(provider) can't be reached: \(error)")
        }
    }

    /// Starts a pause, and returns the error that reports it.
    func pause(for delay: Duration) -> DNSProviderError {
        pauseEnd = max(pauseEnd, .now + delay)
        return .throttled(retryAfter: delay)
    }

    private func checkPause() throws(DNSProviderError) {
        let remaining = pauseEnd - .now
        if remaining > .zero { throw .throttled(retryAfter: remaining) }
    }
}
