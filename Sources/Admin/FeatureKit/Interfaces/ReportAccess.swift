package import Alerting
package import ControlAPI
package import Wire

/// What this node reports, with the parts of all features. Doesn't block.
///
/// Each call asks all jobs, so a job must not use this in `addStatus` or `conditions`.
package protocol ReportAccess: Sendable {
    /// Returns the status report.
    func status(at now: Instant) -> StatusReport
    /// Returns the cluster's conditions; nil while the node starts.
    func conditions(at now: Instant) -> ConditionList?
}
