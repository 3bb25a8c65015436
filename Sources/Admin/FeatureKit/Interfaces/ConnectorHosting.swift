package import Balancing
package import Publishing
package import Wire

/// The web server and the node, as the connectors of tunnels need them. No call blocks.
package protocol ConnectorHosting: Sendable {
    /// What the connectors must do, because this node serves, is drained, or can't serve.
    var demand: ConnectorLifecycle.Demand { get }
    /// The loopback ports at which the web server takes the connectors' requests.
    var boundPorts: Set<UInt16> { get }
    /// Whether a request to an app is in flight.
    var hasProxyRequests: Bool { get }

    /// Sets the addresses on which a connector may run, whose requests then don't count as local; nil without tunnels.
    func setConnectorHosts(_ addresses: Set<IPAddress>?)
    /// Tells the other nodes about this node's connectors.
    func broadcast(_ message: ConnectorMessage)
}

/// The job that runs the connectors. The node thread and the web server call it, so no call may block.
package protocol ConnectorManager: Sendable {
    /// The number of connectors that run on this node.
    var runningCount: Int { get }

    /// Asks this node's connectors for the public names of the shared tunnels; nil if one doesn't answer.
    func fetchHostNames() async -> [HostName]?
    /// Takes the tunnels' programs from the list of all hosted sites.
    func setPrograms(_ hosts: [HostedSite])
    /// Records the connectors of another node.
    func receive(_ message: ConnectorMessage, of node: NodeID, at now: Instant)
}
