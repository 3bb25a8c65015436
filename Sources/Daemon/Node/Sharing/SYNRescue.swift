internal import Balancing
internal import LinuxPlatform
internal import Logging
internal import Wire

/// Keeps the SYNs that the holder has forwarded until they are answered. If their node fails, it delivers them to the
/// local web server, so that their clients don't wait a second to retransmit. Confined to the rule worker's thread.
final class SYNRescue {
    private let log: ForwardedSYNLog
    private let injector: TCPInjector
    private let logger: Logger
    private var pending = PendingSYNs()
    /// Until when new reports don't wake the thread, so that they are read in batches.
    private var pausedUntil = Instant.zero

    private static let batchInterval = Duration.milliseconds(20)

    init(group: UInt16, logger: Logger) throws(SystemError) {
        (log, injector, self.logger) = (try ForwardedSYNLog(group: group), try TCPInjector(), logger)
    }

    /// Waits for `event`, new log entries or the deadline, whichever comes first.
    func wait(for event: EventFD, until deadline: Instant) -> Bool {
        guard pausedUntil <= MonotonicClock.now() else { return event.wait(until: min(deadline, pausedUntil)) }
        return event.wait(until: deadline, orReadable: log.descriptor)
    }

    /// Reads the kernel's reports, and forgets the old SYNs.
    func readLog(at now: Instant) {
        let events = log.read()
        if !events.isEmpty { pausedUntil = now.advanced(by: Self.batchInterval) }
        pending.record(events, at: now)
    }

    /// Forgets all SYNs, because new rules don't know them and won't report their answers.
    func reset() {
        _ = log.read()
        pending = PendingSYNs()
    }

    /// Delivers the unanswered SYNs of a failed node locally.
    func replay(forwardedTo node: ShareAddress, at now: Instant) {
        readLog(at: now)
        let lost = pending.take(forwardedTo: [node.ipv4, node.ipv6].compactMap(\.self))
        for syn in lost { injector.send(syn) }
        if !lost.isEmpty { logger.debug("replayed the SYNs for a failed node: \(lost.count)") }
    }
}
