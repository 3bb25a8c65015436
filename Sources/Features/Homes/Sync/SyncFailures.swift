internal import HomeRecords
internal import Publishing
internal import Settings
internal import Wire

/// The updates that this home couldn't store, each with the reason and a backoff.
struct SyncFailures {
    private struct Failure {
        let entry: SyncEntry
        /// Nil if the update seemed to work.
        let message: String?
        let backoff: Duration
        let retryAt: Instant
    }

    private var failures: [SyncKey: Failure] = [:]

    private static let backoff = Backoff(from: .seconds(2), to: .seconds(30))

    /// The problems in full sentences, without duplicates.
    var messages: [String] { Set(failures.values.compactMap(\.message)).sorted() }

    var isEmpty: Bool { failures.isEmpty }

    /// Whether an update has failed and must not be retried yet. A later write of the key is tried at once.
    func isWaiting(_ update: SyncUpdate, at now: Instant) -> Bool {
        failures[update.key].map { $0.entry == update.entry && now < $0.retryAt } ?? false
    }

    /// Records a failure.
    /// - Parameter reason: Full sentences without secrets.
    mutating func add(_ update: SyncUpdate, from home: String, reason: String, at now: Instant) {
        let message =
            "This home can't take \(update.key.subject) from \"\(home)\", and keeps trying. \(reason)"
        add(update, message: TerminalText.escape(message), at: now)
    }

    /// Records an update that was stored. If the next plan has it again, it waits, so that no fault wears out the disk.
    mutating func didStore(_ update: SyncUpdate, at now: Instant) { add(update, message: nil, at: now) }

    private mutating func add(_ update: SyncUpdate, message: String?, at now: Instant) {
        let backoff = Self.backoff.delay(after: failures[update.key]?.backoff)
        failures[update.key] = Failure(
            entry: update.entry, message: message, backoff: backoff, retryAt: now.advanced(by: backoff))
    }

    /// Forgets the failures of the keys that have nothing to store any more.
    mutating func keep(only keys: Set<SyncKey>) { failures = failures.filter { keys.contains($0.key) } }
}

extension SyncKey {
    /// What messages call the register.
    var subject: String {
        if let setting { return "the setting \(setting)" }
        guard isSite || isSuperseded else { return "a token" }
        return (isSite ? "the new release of " : "an earlier release of ")
            + (host.map(AppSite.displayName) ?? "the site")
    }
}
