/// The progress and the result of a drill. Every node keeps a copy in memory. It has no secrets.
struct DrillReport: Codable, Hashable, Sendable {
    /// The phases, in ascending precedence.
    enum Phase: String, CaseIterable, Codable, Sendable {
        /// The address moves from node to node.
        case moving
        /// Every node measures the outage after a pulled plug.
        case plug
        /// It was stopped, or has lost a node, before it had a result.
        case interrupted
        /// It has a result.
        case done
    }

    /// The progress of one node.
    enum State: String, CaseIterable, Codable, Sendable {
        case waiting, moving, checking, passed, failed, skipped
    }

    /// One node's turn.
    struct Step: Codable, Hashable, Sendable {
        /// The node ID.
        var id: String
        /// The node's display name.
        var name: String
        /// Its board, kernel, links and version.
        var machine: String?
        /// The addresses that it had at the start and gets back, apart from the report's `address`.
        var otherAddresses: [String] = []
        /// Its progress.
        var state = State.waiting
        /// What was found, in full sentences.
        var findings: [String] = []
    }

    /// What a pulled plug has caused.
    struct Outage: Codable, Hashable, Sendable {
        /// The names of the nodes that have gone.
        var unplugged: [String]
        /// The longest time without a response; nil if the site didn't come back.
        var milliseconds: UInt32?
    }

    /// One more than the number of the previous drill.
    var number: UInt32
    /// The ID of the node that runs it.
    var runner: String
    /// Counts the runner's changes.
    var revision: UInt32 = 0
    /// The current phase.
    var phase = Phase.moving
    /// The first floating address that moves. Browsers and the measurement of the outage use this one.
    var address: String
    /// Whether the owner is to be invited to pull a plug.
    var plug: Bool
    /// All members. The last one held the address at the start.
    var steps: [Step]
    /// Nil unless a plug was pulled.
    var outage: Outage?
    /// The start in Unix seconds, by the runner's clock.
    var started: UInt32?
    /// Why it was interrupted, in full sentences.
    var interruption: String?
    /// The titles of the cluster's network conditions after the last turn.
    var conditions: [String]?

    /// Ends it without a result.
    mutating func interrupt(_ cause: String) { (phase, interruption) = (.interrupted, cause) }

    /// Whether it has yet to end.
    var isRunning: Bool { phase == .moving || phase == .plug }
    /// The step in progress.
    var current: Step? { steps.first { $0.state == .moving || $0.state == .checking } }
    /// Each moving address, and the ID of the node that should have it now. Between turns, that is its first holder.
    var targets: [(address: String, node: String)] {
        let first = steps.suffix(1).map { (address, $0.id) }
        let others = steps.flatMap { step in step.otherAddresses.map { ($0, step.id) } }
        let tested = phase == .moving ? current?.id : nil
        return (first + others).map { ($0, tested ?? $1) }
    }
    /// Whether a node or the takeover has failed.
    var hasFailed: Bool {
        steps.contains { $0.state == .failed } || outage.map { $0.milliseconds == nil } == true
    }

    /// Whether this copy replaces another. Of two concurrent drills one wins, and of two outages the longer one.
    func supersedes(_ other: DrillReport?) -> Bool { other.map { precedence > $0.precedence } ?? true }

    private var precedence: (UInt32, String, Int, UInt32, UInt32) {
        (
            number, runner, Phase.allCases.firstIndex(of: phase) ?? 0, outage.map { $0.milliseconds ?? .max } ?? 0,
            revision
        )
    }
}
