/// Why a browser may not set the first admin password. The cases are ordered by how lasting they are.
public enum SetupObstacle: String, Codable, Hashable, Sendable, CaseIterable {
    /// A node has the cluster key in its `bramble.toml`.
    case keyInFile = "key_in_file"
    /// An earlier version created the cluster or runs on a node, or the cluster key has been changed.
    case existingCluster = "existing_cluster"
    /// The cluster has, or had, a site or an app of its own.
    case published
    /// The cluster has settings, SSH keys or tokens, or it had a password.
    case configured
    /// The node is alone, and asks to join another cluster on its network.
    case waitingForAdmission = "waiting_for_admission"
    /// A node is starting, or too few answer.
    case notReady = "not_ready"
    /// No node was powered on in the last ten minutes.
    case windowClosed = "window_closed"
}

/// What one node knows about whether a browser may set the first admin password.
public struct SetupReport: Codable, Hashable, Sendable {
    /// Why it may not, apart from the time; nil if this node has no objection.
    public var obstacle: SetupObstacle?
    /// The seconds since the machine was powered on.
    public var uptime: UInt64

    /// Creates a report.
    public init(obstacle: SetupObstacle?, uptime: UInt64) { (self.obstacle, self.uptime) = (obstacle, uptime) }
}
