internal import Settings

/// The state of the cluster's DHCP lease, as one node sees it.
public struct LeaseReport: Codable, Hashable, Sendable {
    /// The DHCP client's state.
    public enum State: String, CaseIterable, Codable, Sendable {
        /// The cluster has a lease.
        case leased
        /// A node is requesting a lease.
        case searching
        /// No node is requesting a lease yet.
        case waiting
    }

    /// The DHCP client's state.
    public var state: State
    /// The leased address; without a lease, the previous one.
    public var address: String?
    /// The DHCP server that granted the lease.
    public var server: String?
    /// The lease duration in seconds; nil for an infinite lease.
    public var leaseSeconds: UInt64?
    /// The remaining lease time, in seconds.
    public var remainingSeconds: UInt64?
    /// The time until the holder renews the lease, in seconds.
    public var renewalInSeconds: UInt64?
    /// The name of the node that is requesting a lease.
    public var requesterName: String?
    /// The number of that node's DHCP requests that got no response.
    public var unanswered: Int?
    /// The problem that prevents a lease, in full sentences.
    public var problem: String?
    /// The MAC address that identifies the cluster to DHCP servers on wired links.
    public var hardwareAddress: String
    /// The DHCP client identifier used on all links, in hexadecimal.
    public var clientIdentifier: String

    /// Creates a report with the given state and client identity.
    public init(state: State, hardwareAddress: String, clientIdentifier: String) {
        self.state = state
        self.hardwareAddress = hardwareAddress
        self.clientIdentifier = clientIdentifier
    }

    enum CodingKeys: String, CodingKey {
        case state, address, server, unanswered, problem
        case leaseSeconds = "lease_seconds"
        case remainingSeconds = "remaining_seconds"
        case renewalInSeconds = "renewal_in_seconds"
        case requesterName = "asked_by"
        case hardwareAddress = "hardware_address"
        case clientIdentifier = "client_identifier"
    }

    /// A one-line summary for display.
    public var text: String {
        switch state {
        case .leased:
            let time = remainingSeconds.map { "for another \(HumanFormat.duration(seconds: $0))" } ?? "permanently"
            return "\(address ?? "?") from the DHCP server \(server ?? "?"), \(time)"
        case .searching:
            let previous = address.map { " (the last one was \($0))" } ?? ""
            return "none yet\(previous); \(requesterName ?? "a node") is asking the network's DHCP server"
        case .waiting: return "none yet\(address.map { " (the last one was \($0))" } ?? "")"
        }
    }
}
