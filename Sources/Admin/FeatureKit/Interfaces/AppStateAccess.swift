/// Takes this node's copy of an app out of service, so that its state can be copied or replaced. A job conforms to it.
package protocol AppStateAccess: Sendable {
    /// Waits for the restart lock, and drains the copy. Nil if Bramble doesn't run the app here, or the lock stays taken.
    func pause(_ app: String, lockTimeout: Duration) async -> (any PausedApp)?
}

/// A copy of an app that is out of service, and holds the restart lock.
package protocol PausedApp: Sendable {
    /// How long the copy may be frozen.
    var limit: Duration { get }

    /// Returns after `limit`, which shrinks if the other copies fail meanwhile, or on cancellation.
    func waitForLimit() async
    /// Waits until the program, which was just restarted, passes a health check.
    func waitForRestart() async
    /// Puts the copy back into service. Call it exactly once.
    func end()
}

/// The job that records which apps have state on this node's card. Find it among the jobs.
package protocol AppStateRecorder: Sendable {
    /// Runs a blocking call that replaces or deletes an app's state folder, so that this doesn't count as a loss.
    func changeFolder(of app: String, _ change: @escaping @Sendable () throws -> Void) async throws
}
