internal import NodeCore
internal import Wire

/// Delays the replies to commands that change shared records until the other nodes have confirmed the change.
///
/// A reply can then say "on every node" if that is true, and otherwise name the nodes that are missing.
struct ConfirmationQueue {
    /// Builds and sends a reply, given the names of the nodes that have not confirmed.
    typealias Completion = (_ unconfirmed: [String]) -> Void

    private var pending: [(deadline: Instant, completion: Completion)] = []

    /// Long enough for several retransmissions, and shorter than the control client's timeout.
    static let timeout = Duration.milliseconds(1500)

    var isEmpty: Bool { pending.isEmpty }
    var nextDeadline: Instant? { pending.first?.deadline }

    mutating func add(at now: Instant, _ completion: @escaping Completion) {
        pending.append((now.advanced(by: Self.timeout), completion))
    }

    /// Completes all commands once every live node has confirmed, and until then those whose timeout has expired.
    mutating func respond(with progress: ReplicationProgress, at now: Instant) {
        while let first = pending.first, !progress.isPending || first.deadline <= now {
            pending.removeFirst()
            first.completion(progress.unconfirmed)
        }
    }
}
