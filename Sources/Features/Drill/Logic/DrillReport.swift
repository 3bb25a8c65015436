/// The progress and the result of a drill. Every node keeps a copy in memory. It has no secrets.
public struct DrillReport: Codable, Hashable, Sendable {
    /// The phases, in ascending precedence.
    public enum Phase: String, CaseIterable, Codable, Sendable {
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
    public enum State: String, CaseIterable, Codable, Sendable {
        case waiting, moving, checking, passed, failed, skipped
    }

    /// One node's turn.
    public struct Step: Codable, Hashable, Sendable {
        /// The node ID.
        public var id: String
        /// The node's display name.
        public var name: String
        /// Its board, kernel, links and version.
        public var machine: String?
        /// The addresses that it had at the start and gets back, apart from the report's `address`.
        public var otherAddresses: [String] = []
        /// Its progress.
        public var state = State.waiting
        /// What was found, in full sentences.
        public var findings: [String] = []

        /// Creates a step that hasn't started.
        public init(id: String, name: String) { (self.id, self.name) = (id, name) }
    }

    /// What a pulled plug has caused.
    public struct Outage: Codable, Hashable, Sendable {
        /// The names of the nodes that have gone.
        public var unplugged: [String]
        /// The longest time without a response; nil if the site didn't come back.
        public var milliseconds: UInt32?

        /// Creates an outage.
        public init(unplugged: [String], milliseconds: UInt32?) {
            (self.unplugged, self.milliseconds) = (unplugged, milliseconds)
        }
    }

    /// One more than the number of the previous drill.
    public var number: UInt32
    /// The ID of the node that runs it.
    public var runner: String
    /// Counts the runner's changes.
    public var revision: UInt32 = 0
    /// The current phase.
    public var phase = Phase.moving
    /// The first floating address that moves. Browsers and the measurement of the outage use this one.
    public var address: String
    /// Whether the owner is to be invited to pull a plug.
    public var plug: Bool
    /// All members. The last one held the address at the start.
    public var steps: [Step]
    /// Nil unless a plug was pulled.
    public var outage: Outage?
    /// The start in Unix seconds, by the runner's clock.
    public var started: UInt32?
    /// Why it was interrupted, in full sentences.
    public var interruption: String?
    /// The titles of the cluster's network conditions after the last turn.
    public var conditions: [String]?

    /// Creates the report of a drill that is starting.
    public init(number: UInt32, runner: String, address: String, plug: Bool, steps: [Step]) {
        (self.number, self.runner, self.address, self.plug, self.steps) = (number, runner, address, plug, steps)
    }

    /// Ends it without a result.
    public mutating func interrupt(_ cause: String) { (phase, interruption) = (.interrupted, cause) }

    /// Whether it has yet to end.
    public var isRunning: Bool { phase == .moving || phase == .plug }
    /// The step in progress.
    public var current: Step? { steps.first { $0.state == .moving || $0.state == .checking } }
    /// Each moving address, and the ID of the node that should have it now. Between turns, that is its first holder.
    public var targets: [(address: String, node: String)] {
        let first = steps.suffix(1).map { (address, $0.id) }
        let others = steps.flatMap { step in step.otherAddresses.map { ($0, step.id) } }
        let tested = phase == .moving ? current?.id : nil
        return (first + others).map { ($0, tested ?? $1) }
    }
    /// Whether a node or the takeover has failed.
    public var hasFailed: Bool {
        steps.contains { $0.state == .failed } || outage.map { $0.milliseconds == nil } == true
    }

    /// Whether this copy replaces another. Of two concurrent drills one wins, and of two outages the longer one.
    public func supersedes(_ other: DrillReport?) -> Bool { other.map { precedence > $0.precedence } ?? true }

    private var precedence: (UInt32, String, Int, UInt32, UInt32) {
        (
            number, runner, Phase.allCases.firstIndex(of: phase) ?? 0, outage.map { $0.milliseconds ?? .max } ?? 0,
            revision
        )
    }
}
