internal import Balancing
internal import NIOCore

// Copies that don't answer.
extension ProxyExchange {
    /// A request that brings apps down must not get to all of them.
    private static let maxRetries = 1
    /// How long the beginning of an answer waits for its rest. By then, it is known if the copy's node has died.
    private static let bufferingTimeout = TimeAmount.seconds(3)

    /// Whether the request can be given to another copy without harm.
    var isRetryable: Bool {
        !hasResponseStarted && !hasSentBody && request.isIdempotent && failedAttempts < Self.maxRetries
            && upstream != nil
    }

    func acquireRetry() -> Bool { isRetryable && app.acquireRetry() }

    /// Asks another copy if the computer of this one has vanished. If that can't be done, the visitor must know that nothing comes.
    func checkUpstreamLiveness(_ now: NIODeadline) {
        guard let connection, let upstream else { return pool.stopMonitoring(self) }
        if retryIfUpstreamHung() { return }
        if isInactive(for: Self.failoverTimeout, at: now), registry.isNodeLost(upstream) {
            connection.close()
            return fail(.connectionBroken)
        }
        guard isRetryable, isInactive(for: Self.failoverTimeout, at: now), connection.hasUnacknowledgedBytes,
            app.hasAlternative(to: upstream, excluding: triedUpstreams), acquireRetry()
        else { return }
        abandonAndRetry(upstream, .timedOut, isHostUnreachable: true)
    }

    /// A copy that has been found not to answer won't answer this request either. Another one may.
    private func retryIfUpstreamHung() -> Bool {
        guard isRetryable, let upstream, connection != nil,
            registry.shouldFailOver(upstream, of: app.route.name, excluding: triedUpstreams),
            acquireRetry()
        else { return false }
        abandonAndRetry(upstream, nil)
        return true
    }

    private func abandonAndRetry(_ upstream: Upstream, _ problem: UpstreamProblem?, isHostUnreachable: Bool = false) {
        failedAttempts += 1
        connection?.close()
        connection = nil
        retryNextUpstream(problem, isHostUnreachable: isHostUnreachable)
    }

    /// Whether the app has said nothing for so long.
    func isInactive(for time: TimeAmount, at now: NIODeadline) -> Bool { now - lastActivity > time }

    /// Ends it if the app is too slow.
    func checkDeadlines(_ now: NIODeadline) {
        if ticket != nil {
            if let queuedSince, now - queuedSince > TimeAmount(app.route.queueTimeout) { fail(.upstreamsOverloaded) }
            return
        }
        if isInactive(for: min(Self.bufferingTimeout, TimeAmount(app.route.responseTimeout)), at: now) {
            connection?.stopBuffering()
        }
        let limit = TimeAmount(hasResponseStarted ? app.route.idleTimeout : app.route.responseTimeout)
        guard !retryIfUpstreamHung(), connection != nil, now - lastActivity > limit else { return }
        // While the visitor still sends, or doesn't take what there is, it is not the app's fault.
        guard isRequestComplete || hasResponseStarted || !isUpstreamWritable,
            downstream?.canWriteResponse(of: self) ?? false
        else { return }
        connection?.close()
        fail(.timedOut)
    }
}
