import Wire

/// Checks that a token never returns to a process that has seen it go, or to a card that has acknowledged its revocation.
struct NoRevokedTokenReturns: Checker {
    private var ledger = WorkLedger()
    /// The tokens that have gone, by host and boot count.
    private var gone: [HostID: [Int: Set<String>]] = [:]
    var nextDeadline: Instant? { nil }

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        for update in ledger.updates(in: world, at: now) {
            let (host, tokens) = (update.card.host, update.observation.contents.tokens)
            let boot = world.bootCount(of: host)
            gone[host, default: [:]][boot, default: []].formUnion(update.previous.tokens.subtracting(tokens))
            let returned = tokens.filter { name in
                gone[host]?[boot]?.contains(name) == true
                    || ledger.removals(of: .token(name)).contains { $0.holders.contains(update.card) }
            }
            if let name = returned.min() { return violation(at: now, "\(host) accepts the token \(name) again") }
        }
        return nil
    }
}
