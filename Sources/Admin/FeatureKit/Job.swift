internal import Alerting
internal import ControlAPI
internal import Settings
internal import Wire

/// Work that one node does for all, with its commands and its reports. `Jobs` has the list, and calls these methods.
///
/// Every requirement has a default that does nothing. The methods that aren't async run on any thread and on every
/// node, so they must not block, and must take what the worker knows from the shared records.
protocol Job: SettingsSubscriber {
    /// Among which nodes one does the `work`.
    var scope: JobScope { get }

    /// Whether the settings ask for `work`.
    func isEnabled(in configuration: Configuration) -> Bool
    /// Does the work, until the task is cancelled. It runs while the job is enabled and this node is its worker. During
    /// a split or a takeover, two nodes may run it for a while.
    func work() async
    /// Runs on every node, enabled or not, until the task is cancelled.
    func run() async

    /// The keys of the job's states; see `JobContext.setState`. States under other keys are deleted.
    func stateKeys(in configuration: Configuration) -> [String]

    /// The operations that it executes, each request in a task of its own.
    var handlers: [OperationHandler] { get }

    /// Adds the job's part of the status.
    func addStatus(_ snapshot: DaemonState.Snapshot, at now: Instant, to report: inout StatusReport)
    /// Adds the job's metrics.
    func writeMetrics(_ snapshot: DaemonState.Snapshot, at now: Instant, to page: inout MetricsPage)
    /// Ends a problem that the owner dismisses, if that takes more than hiding advice. Returns nil otherwise.
    func dismiss(_ code: Condition.Code) async -> ControlReply?
    /// Returns what is wrong now. Every node calls it about once a second.
    func conditions(_ snapshot: DaemonState.Snapshot, at now: Instant) -> [Condition]
}

extension Job {
    var scope: JobScope { .home }
    var subscriptions: [SettingsSubscription] { [] }
    func isEnabled(in configuration: Configuration) -> Bool { false }
    func work() async {}
    func run() async {}
    func stateKeys(in configuration: Configuration) -> [String] { [] }
    var handlers: [OperationHandler] { [] }
    func dismiss(_ code: Condition.Code) async -> ControlReply? { nil }
    func addStatus(_ snapshot: DaemonState.Snapshot, at now: Instant, to report: inout StatusReport) {}
    func writeMetrics(_ snapshot: DaemonState.Snapshot, at now: Instant, to page: inout MetricsPage) {}
    func conditions(_ snapshot: DaemonState.Snapshot, at now: Instant) -> [Condition] { [] }
}

/// Among which nodes one does a job's work.
enum JobScope: Sendable {
    /// One node in each home. The job's states stay in the home.
    case home
    /// One node of one home, the working home. The job's states are the same in all homes.
    case allHomes
}
