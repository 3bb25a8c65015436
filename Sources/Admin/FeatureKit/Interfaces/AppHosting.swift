package import Balancing
package import ControlAPI
package import NodeCore
package import Publishing
package import ReverseProxy
package import Settings
package import Wire

/// The reverse proxy and the node thread, as the `AppSupervisor` sees them. No call blocks.
package protocol AppHosting: Sendable {
    /// The proxy's routing table. Routes that are set in `Feature.makeJobs` are there for the first request.
    var registry: AppRegistry { get }
    /// This node's ID and its drained apps when the daemon started.
    var startup: (node: NodeID, drainedApps: Set<String>) { get }
    /// The floating address that the cluster has leased by DHCP; nil while it has none.
    var leasedAddress: IPAddress? { get }
    /// This node's own address on the network of the floating addresses.
    var shareAddress: IPAddress? { get }
    /// What the node thread learns, in order, so that it never waits for a lock. Only the supervisor reads this.
    var updates: AsyncStream<AppUpdate> { get }
    /// The apps to check at once, because a request has failed or `recheck` was called. Only the supervisor reads this.
    var rechecks: AsyncStream<String> { get }

    /// Adds an app to `rechecks`.
    func recheck(_ app: String)
    /// Tells the other nodes the state of this node's copies.
    func report(health: [UpstreamReport])
    /// Tells the other nodes which programs this node runs.
    func report(programs: [ProgramReport])
    /// Tells the other nodes the last hour's traffic from this node.
    func report(traffic: [UpstreamTraffic])
    /// Sets the TCP services behind the floating addresses, and the ports of those that are available on this node.
    func report(services: [Configuration.Service], localPorts: [UInt16])
    /// Drains or resumes an app on a member. Returns nil if the task is cancelled.
    func setDraining(_ isDraining: Bool, app: String, on node: NodeID) async -> Node.DrainDelivery?
}

/// What the node thread has learned about the apps.
package enum AppUpdate: Sendable {
    /// The state of another node's copies, and the address of its peer port.
    case health([UpstreamReport], of: NodeID, at: SocketAddress)
    /// Another node can't be reached any more.
    case nodeRemoved(NodeID)
    /// Another node's traffic of the last hour.
    case traffic([UpstreamTraffic], of: NodeID)
    /// The programs that another node runs.
    case programs([ProgramReport], of: NodeID)
    /// All sites and programs that the cluster has published, besides the main site.
    case published([HostedSite])
}

/// The job that checks the apps and services, and runs the apps' programs. Find it among the jobs.
package protocol AppSupervisor: Job, AppStateAccess {
    /// Puts settings in force. Unlike a subscription, this is called before the web server gets them.
    func apply(_ configuration: Configuration)
    /// Returns the status of each app. Doesn't block.
    func statuses(of node: NodeSnapshot, at now: Instant) -> [AppStatus]
}
