public import Wire

/// The state of a tunnel's connector on one node, broadcast for the status and to coordinate restarts.
public struct ConnectorReport: Hashable, Sendable {
    /// What the connector does.
    public enum State: UInt8, CaseIterable, Hashable, Sendable {
        /// It doesn't run, because the node can't serve or is out of service.
        case stopped
        /// It runs, but isn't ready.
        case connecting
        /// It is ready.
        case connected
        /// It finishes its requests.
        case stopping
        /// It has exited, and starts again after a backoff.
        case failed
        /// The node lacks its program.
        case noProgram
        /// The service manager hasn't started its supervisor.
        case noSupervisor
        /// The web server can't listen on the tunnel's port.
        case portInUse
    }

    /// Where the node is in changing to new settings or a new program.
    public enum Update: UInt8, CaseIterable, Hashable, Sendable {
        /// No change is due.
        case idle
        /// The node waits for its turn.
        case waiting
        /// The node has taken its turn, and the new connector isn't ready yet.
        case inProgress
        /// The new program can't be installed on the node.
        case failed
    }

    /// The maximum number of reports in a message, and so of tunnels.
    public static let maxPerMessage = 4
    /// The maximum length of a tunnel's name in bytes. Its program's pseudo app name must fit a ``ProgramReport``.
    public static let maxNameLength = 24

    /// The name of the tunnel.
    public var tunnel: String
    /// What the connector does.
    public var state: State
    /// The progress of a change.
    public var update: Update
    /// Whether the connector should be ready, and hasn't been for some time.
    public var needsAttention: Bool

    /// Creates a report.
    public init(tunnel: String, state: State, update: Update = .idle, needsAttention: Bool = false) {
        (self.tunnel, self.state, self.update, self.needsAttention) = (tunnel, state, update, needsAttention)
    }

    /// Whether the node that has sent this report goes before the receiver, so that the receiver must not restart yet.
    public func blocksRestart(of receiver: NodeID, from sender: NodeID) -> Bool {
        update == .inProgress || update == .waiting && sender < receiver
    }
}
