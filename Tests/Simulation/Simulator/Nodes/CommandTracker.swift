import ClusterState
import NodeCore
import Publishing
import Wire

/// Acknowledges the commands that change records, as the daemon's `ConfirmationQueue` does.
struct CommandTracker: Sendable {
    private struct Command {
        let work: Work
        /// The digests of the records since the change came into force.
        var digests: Set<UInt64> = []
        var deadline: Instant?
    }

    private static let timeout = Duration.milliseconds(2500)

    private(set) var observation = WorkObservation()
    private var observedDigest: UInt64?
    private var pending: [Command] = []

    mutating func begin(_ work: Work) {
        observation.events.append(.began(work))
        pending.append(Command(work: work))
    }

    /// Updates the observation, and ends the commands whose result is final or overdue.
    mutating func update(from node: borrowing Node, at now: Instant) {
        observation.served = node.site.served?.release
        if observedDigest != node.records.digest {
            (observedDigest, observation.contents) = (node.records.digest, RecordContents(node.records))
        }
        guard !pending.isEmpty else { return }
        let progress = node.replicationProgress
        pending = pending.compactMap { advance($0, with: progress, at: now) }
    }

    /// Returns nil if the command has ended.
    private mutating func advance(_ command: Command, with progress: ReplicationProgress, at now: Instant) -> Command? {
        var (command, stored) = (command, [String]())
        if command.deadline != nil || observation.value(of: command.work.subject) == command.work.value {
            let deadline = command.deadline ?? now.advanced(by: Self.timeout)
            command.deadline = deadline
            command.digests.insert(progress.digest)
            let receipt = progress.receipt(for: command.digests)
            guard receipt.isFinal || deadline <= now else { return command }
            stored = receipt.stored
        } else if progress.isActivating {
            return command
        }
        observation.events.append(.ended(command.work, storedOn: stored))
        return nil
    }
}
