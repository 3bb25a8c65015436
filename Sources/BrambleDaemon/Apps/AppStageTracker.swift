internal import ClusterState

/// Derives the apps' `AppStage` records from changes of the settings and from health checks.
struct AppStageTracker {
    /// The apps that were added since startup, and have no record yet.
    private(set) var added: Set<String> = []
    private var configured: Set<String>?

    /// Returns the removed apps. Those of the first call aren't new: they may have run under a version without records.
    mutating func configure(_ apps: Set<String>) -> Set<String> {
        let previous = configured ?? apps
        (configured, added) = (apps, added.intersection(apps).union(apps.subtracting(previous)))
        return previous.subtracting(apps)
    }

    /// Returns the stage to store; nil for no change.
    /// - Parameter isSynced: Whether this node has its peers' records. To a joining node, every app looks added.
    mutating func nextStage(of app: String, stored: AppStage?, isHealthy: Bool, isSynced: Bool) -> AppStage? {
        if stored != nil || isHealthy { added.remove(app) }
        if isHealthy { return stored == .answered ? nil : .answered }
        return isSynced && added.contains(app) ? .new : nil
    }
}
