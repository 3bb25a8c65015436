public import ClusterState
public import ControlAPI
public import Wire

/// What ``AccessControl`` and ``PasswordService`` need from the daemon.
public protocol AccessBackend: Sendable {
    /// The node's present state.
    var state: AccessState { get }

    /// Returns the bcrypt hash of a password; nil if the system can't make one. Blocks.
    func hash(_ password: String) -> String?
    /// Whether a password has this hash. Blocks.
    func matches(_ password: String, hash: String) -> Bool
    /// Executes a request as root, and waits briefly until the other nodes have the change.
    func execute(_ request: AccessRequest) async -> ControlReply
    /// Keeps the session clock running until this hour. Doesn't block.
    func runSessionClock(until hour: UInt64)
    /// This node's reason against a first password in the browser.
    var setupObstacle: SetupObstacle? { get }
    /// This node's pairing; nil if that is switched off.
    var pairing: PairingReport? { get }
    /// Asks all nodes whether a browser may set the first password.
    func surveySetup() async -> SetupSurvey
    /// Adds a sentence to the cluster's events.
    func recordEvent(_ text: String, isWarning: Bool)
}

/// A node's state, as far as passwords, sessions and tokens depend on it.
public struct AccessState: Sendable {
    /// The shared records.
    public var records: SharedRecords
    /// Whether the node has just started, and may still lack what has changed while it was off.
    public var isStarting = false
    /// Whether a live peer's records differ.
    public var hasUnsyncedPeers = false
    /// The monotonic time.
    public var now: Instant
    /// The seconds since 1970; nil if the clock isn't set.
    public var time: UInt64?

    /// Creates the state of a node that is in sync, and has no date.
    public init(records: SharedRecords, now: Instant) { (self.records, self.now) = (records, now) }
}
