package import Alerting
package import ClusterState
package import ControlAPI
package import Dashboard
package import LinuxPlatform
package import Settings
package import WebServer
package import Wire

/// A feature's part in the daemon: work on every node or on one for all, with its operations and its reports.
///
/// Every requirement has a default that does nothing. The methods that aren't async run on any thread and on every
/// node, so they must not block, and must take what the worker knows from the shared records.
///
/// If `work` or `run` throws, the daemon reports a condition and calls it again after a backoff.
package protocol Job: SettingsSubscriber {
    /// Among which nodes one does the `work`.
    var scope: JobScope { get }

    /// Whether the settings ask for `work`.
    func isEnabled(in configuration: Configuration) -> Bool
    /// Does the work, until the task is cancelled. It runs while the job is enabled and this node is its worker. During
    /// a split or a takeover, two nodes may run it for a while.
    func work() async throws
    /// Runs on every node, enabled or not, until the task is cancelled.
    func run() async throws
    /// When the job stops during a shutdown.
    var stopStage: StopStage { get }
    /// Finishes what must not be cut off. The daemon then cancels `run` and `work`.
    func stop() async

    /// The keys of the job's states; see `NodeAccess.setState`. States under other keys are deleted.
    func stateKeys(in configuration: Configuration) -> [String]

    /// The operations that it executes, each request in a task of its own.
    var handlers: [OperationHandler] { get }
    /// Its routes in the dashboard's API that follow from no operation's endpoint, such as uploads.
    var routes: [Route] { get }
    /// Its events in the dashboard's `GET /api/stream`.
    var topics: [StreamTopic] { get }
    /// Decides about a request to `/.bramble/hook/` on the site's port; nil if it takes none. Runs on an event loop.
    func decide(_ webhook: WebhookRequest) -> UploadDecision?
    /// Prepares for the settings that a confirmed restore is about to put in force. Only that node calls it.
    func willRestore(_ edits: [SettingEdit]) async
    /// Whether a blank cluster gets this state from a backup. It shouldn't if it describes what may have changed since.
    func restoresState(under key: String) -> Bool
    /// Takes over a connection to the publish socket, which can pass files, if its first line is for this job.
    func takeOver(_ channel: UnixChannel, firstLine: String) -> Bool

    /// Adds the job's part of the status.
    func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport)
    /// Adds the job's metrics.
    func writeMetrics(_ view: NodeView, at now: Instant, to page: inout MetricsPage)
    /// Returns the subjects of its conditions that exist. The alert of a removed subject ends without a message.
    func alertSubjects(in configuration: Configuration) -> [ConditionDefinition.SubjectKind: [String]]
    /// Ends a problem that the owner dismisses, if that takes more than hiding advice. Returns nil otherwise.
    func dismiss(_ code: Condition.Code) async -> ControlReply?
    /// Returns what is wrong now. Every node calls it about once a second.
    func conditions(_ view: NodeView, at now: Instant) -> [Condition]
    /// Returns how far the job is with restarting the nodes; nil if it never does that.
    func rollingRestart(_ view: NodeView) -> RollingRestart?
}

extension Job {
    package var scope: JobScope { .home }
    package var subscriptions: [SettingsSubscription] { [] }
    package func isEnabled(in configuration: Configuration) -> Bool { false }
    package func work() async {}
    package func run() async {}
    package var stopStage: StopStage { .beforeNode }
    package func stop() async {}
    package func stateKeys(in configuration: Configuration) -> [String] { [] }
    package var handlers: [OperationHandler] { [] }
    package var routes: [Route] { [] }
    package var topics: [StreamTopic] { [] }
    package func decide(_ webhook: WebhookRequest) -> UploadDecision? { nil }
    package func willRestore(_ edits: [SettingEdit]) async {}
    package func restoresState(under key: String) -> Bool { false }
    package func takeOver(_ channel: UnixChannel, firstLine: String) -> Bool { false }
    package func alertSubjects(in configuration: Configuration) -> [ConditionDefinition.SubjectKind: [String]] { [:] }
    package func dismiss(_ code: Condition.Code) async -> ControlReply? { nil }
    package func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport) {}
    package func writeMetrics(_ view: NodeView, at now: Instant, to page: inout MetricsPage) {}
    package func conditions(_ view: NodeView, at now: Instant) -> [Condition] { [] }
    package func rollingRestart(_ view: NodeView) -> RollingRestart? { nil }
}

/// Among which nodes one does a job's work.
package enum JobScope: Sendable {
    /// One node in each home. The job's states stay in the home.
    case home
    /// One node of one home, the working home. The job's states are the same in all homes.
    case allHomes
}

/// The steps of a shutdown at which jobs stop. Within a step, a feature stops before its dependencies.
package enum StopStage: Sendable {
    /// Before all else, while visitors can still use everything.
    case first
    /// While the node and the settings still work, for which a job may be waiting.
    case beforeNode
    /// After the node has left the cluster, while its files can still be written.
    case afterNode
    /// After the web server has answered its last request.
    case afterWebServer
}
