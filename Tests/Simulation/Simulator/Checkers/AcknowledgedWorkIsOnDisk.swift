import Publishing
import Wire

/// Checks that a change of a site or a token would survive a power cut at the moment of its acknowledgement, on each
/// card that is said to have stored it.
struct AcknowledgedWorkIsOnDisk: Checker {
    private var ledger = WorkLedger()
    var nextDeadline: Instant? { nil }

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        for entry in ledger.updates(in: world, at: now).flatMap(\.ended) {
            for card in entry.holders where card == world.card(of: card.host) {
                let stored = RecordContents(SiteReplication.records(in: world.file("site", on: card.host)))
                let lacksRemoval = entry.work.value == nil && !entry.known.isDisjoint(with: stored[entry.work.subject])
                if lacksRemoval || ledger.isMissing(entry.work, from: stored) {
                    return violation(at: now, "the disk of \(card.host) lacks \(entry.work)")
                }
            }
        }
        return nil
    }
}
