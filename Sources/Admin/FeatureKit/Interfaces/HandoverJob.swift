/// A job with a role that should move to another node before this one's machine goes down.
///
/// During a drain it does that by itself, and says so with `ServiceAccess.setMovableRole`.
package protocol HandoverJob: Job {
    /// Returns when the role has moved, if it can, or after a time limit.
    func handOver() async
}
