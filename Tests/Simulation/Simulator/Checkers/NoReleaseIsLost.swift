import Wire

/// Checks that an acknowledged release stays listed when it loses against another one, and when its site is removed by
/// someone who hadn't seen it.
struct NoReleaseIsLost: Checker {
    private var ledger = WorkLedger()
    var nextDeadline: Instant? { nil }

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        for update in ledger.updates(in: world, at: now) {
            for work in ledger.stored(on: update.card).map(\.work) {
                guard case .site = work.subject, ledger.isMissing(work, from: update.observation.contents) else {
                    continue
                }
                return violation(at: now, "\(update.card.host) no longer lists \(work)")
            }
        }
        return nil
    }
}
