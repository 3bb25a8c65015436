/// The upstreams that have failed one request, and which of them get a second attempt.
struct TriedUpstreams {
    /// The upstreams that the load balancer must skip.
    private(set) var excluded: [ObjectIdentifier] = []
    /// Those that only missed the short connect timeout.
    private var slow: [ObjectIdentifier] = []
    private var hasReadmittedSlow = false

    mutating func exclude(_ upstream: Upstream) { excluded.append(ObjectIdentifier(upstream)) }

    mutating func markSlow(_ upstream: Upstream) { slow.append(ObjectIdentifier(upstream)) }

    mutating func readmitAll() { excluded = [] }

    /// Gives the slow upstreams another attempt, with the full connect timeout. Returns false if there are none.
    mutating func readmitSlow() -> Bool {
        guard !slow.isEmpty else { return false }
        excluded = excluded.filter { !slow.contains($0) }
        (slow, hasReadmittedSlow) = ([], true)
        return true
    }

    /// A dead host sends no reset, so it gets a short timeout while there is another upstream to try.
    func allowsShortTimeout(for upstream: Upstream, of app: ProxiedApp) -> Bool {
        !hasReadmittedSlow && upstream.address.isRemote && app.hasAlternative(to: upstream, excluding: excluded)
    }
}
