internal import Balancing
package import NIOCore

// Retries and timeouts for unresponsive upstreams.
extension ProxyExchange {
    /// The retry limit for a request that was already sent: one that crashes apps must not reach every upstream.
    private static let maxRetries = 1
    /// How long a partly buffered response waits for more. By then, a dead upstream node has been detected.
    private static let bufferingTimeout = TimeAmount.seconds(3)

    /// Whether the request can safely be retried on another upstream.
    var isRetryable: Bool {
        !hasResponseStarted && !hasSentBody && request.isIdempotent && failedAttempts < Self.maxRetries
            && upstream != nil
    }

    /// Takes one retry from the app's budget. Returns false if the request isn't retryable or the budget is empty.
    func acquireRetry() -> Bool { isRetryable && app.acquireRetry() }

    /// Retries on another upstream if this one hangs or its host is down. Fails the request if its node is lost.
    func checkUpstreamLiveness(_ now: NIODeadline) {
        guard let connection, let upstream else { return pool.stopMonitoring(self) }
        if retryIfUpstreamHung() { return }
        if isInactive(for: Self.failoverTimeout, at: now), registry.isNodeLost(upstream) {
            connection.close()
            return fail(.connectionBroken)
        }
        guard isRetryable, isInactive(for: Self.failoverTimeout, at: now), connection.hasUnacknowledgedBytes,
            app.hasAlternative(to: upstream, excluding: tried.excluded), acquireRetry()
        else { return }
        abandonAndRetry(upstream, .timedOut, isHostUnreachable: true)
    }

    /// Retries elsewhere if the upstream is known to be unresponsive. Returns whether it did.
    private func retryIfUpstreamHung() -> Bool {
        guard isRetryable, let upstream, connection != nil,
            registry.shouldFailOver(upstream, of: app.route.name, excluding: tried.excluded),
            acquireRetry()
        else { return false }
        abandonAndRetry(upstream, nil)
        return true
    }

    /// Closes the current connection and tries the next upstream. A non-nil `problem` marks this one as down.
    private func abandonAndRetry(_ upstream: Upstream, _ problem: UpstreamProblem?, isHostUnreachable: Bool = false) {
        failedAttempts += 1
        connection?.close()
        connection = nil
        retryNextUpstream(problem, isHostUnreachable: isHostUnreachable)
    }

    /// Whether the exchange has had no activity for longer than `time`.
    package func isInactive(for time: TimeAmount, at now: NIODeadline) -> Bool { now - lastActivity > time }

    /// Enforces the queue, buffering, response and idle timeouts.
    package func checkDeadlines(_ now: NIODeadline) {
        if ticket != nil {
            if let queuedSince, now - queuedSince > TimeAmount(app.route.queueTimeout) { fail(.upstreamsOverloaded) }
            return
        }
        if isInactive(for: min(Self.bufferingTimeout, TimeAmount(app.route.responseTimeout)), at: now) {
            connection?.stopBuffering()
        }
        let limit = TimeAmount(hasResponseStarted ? app.route.idleTimeout : app.route.responseTimeout)
        guard !retryIfUpstreamHung(), connection != nil, now - lastActivity > limit else { return }
        // The upstream is not at fault while the client is still sending or applies backpressure.
        guard isRequestComplete || hasResponseStarted || !isUpstreamWritable,
            downstream?.canWriteResponse(of: self) ?? false
        else { return }
        connection?.close()
        fail(.timedOut)
    }
}
