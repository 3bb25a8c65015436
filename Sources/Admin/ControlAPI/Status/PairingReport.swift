public import Alerting
public import NodeCore
internal import Settings
public import Wire

/// The state of pairing, the process by which nodes without a cluster key agree on one or get it from a cluster.
public struct PairingReport: Codable, Hashable, Sendable {
    /// A node's request to join. Its name and address are unauthenticated; `bramble admit` gives the key only to the
    /// owner of the fingerprint.
    public struct JoinRequest: Codable, Hashable, Sendable {
        /// The name that the node claims.
        public var name: String
        /// The address that the node was last seen at.
        public var address: String
        /// The fingerprint to pass to `bramble admit`.
        public var fingerprint: String
        /// True if the node has private pages, which may become public when it joins; nil otherwise.
        public var hasPrivatePages: Bool?

        enum CodingKeys: String, CodingKey {
            case name, address, fingerprint
            case hasPrivatePages = "has_private_pages"
        }
    }

    /// The pairing state: `open` during the pairing window, `alone` if no other node was found, or `closed`.
    public var state: String
    /// The number of nodes found, including this one.
    public var groupSize: Int
    /// The time until the pairing window closes, in seconds; nil if it isn't open.
    public var closesInSeconds: UInt64?
    /// The fingerprint that this node presents when it requests to join a cluster.
    public var fingerprint: String
    /// The nodes that are requesting to join this cluster.
    public var joinRequests: [JoinRequest]
    /// While this node asks to join a cluster, the URL of its dashboard, assuming the default port.
    public var clusterDashboard: String?

    enum CodingKeys: String, CodingKey {
        case fingerprint
        case state = "standing"
        case groupSize = "found"
        case joinRequests = "asking"
        case clusterDashboard = "cluster_dashboard"
        case closesInSeconds = "closes_in_seconds"
    }

    /// Creates a report from the node's pairing status at `now`.
    public init(_ status: PairingStatus, at now: Instant) {
        state = status.state.rawValue
        groupSize = status.groupSize
        closesInSeconds = status.closesAt.map { now.elapsedSeconds(to: $0) }
        fingerprint = status.fingerprint
        if status.isWaitingForAdmission, let ip = status.otherCluster, !ip.isLinkLocal {
            clusterDashboard = "http://\(SocketAddress(ip: ip, port: Configuration.DashboardSettings.defaultPort))/"
        }
        joinRequests = status.awaitingAdmission.map {
            JoinRequest(
                name: $0.name, address: "\($0.address.ip)", fingerprint: $0.key.fingerprint,
                hasPrivatePages: $0.hasPrivatePages ? true : nil)
        }
    }

    /// A one-line summary for display; nil if there is nothing to report.
    public var text: String? {
        switch state {
        case "open":
            let others = groupSize > 1 ? "\(groupSize) nodes found" : "no other node found yet"
            return
                "\(others); nodes without a key can join for another "
                + "\(HumanFormat.duration(seconds: closesInSeconds ?? 0)) (`bramble pair close` ends this); "
                + "this node's fingerprint is \(fingerprint)"
        case "alone":
            return
                "no other node found; to let this node into a cluster, run `bramble admit \(fingerprint)` on a node "
                + "there"
        default: return "closed; this node's fingerprint is \(fingerprint)"
        }
    }

    /// The condition for all join requests; nil if there are none.
    public var condition: Condition? {
        guard !joinRequests.isEmpty else { return nil }
        let nodes = joinRequests.map {
            "\(TerminalText.escape($0.name)) at \($0.address), with the fingerprint \($0.fingerprint)."
        }
        let exposures = joinRequests.compactMap {
            $0.hasPrivatePages == true ? PrivatePageExposure(node: $0.name).warning : nil
        }
        var condition = Condition(
            .joinRequest, joinRequests.map(\.fingerprint).sorted().joined(separator: " "), name: "",
            message: (nodes + ["Admit only Pis that are yours."] + exposures).joined(separator: " "))
        if nodes.count > 1 { condition.title = "\(nodes.count == 2 ? "Two" : "\(nodes.count)") new Pis want to join" }
        return condition.with(\.warnings, warnings)
    }

    /// One warning per join request, telling the user how to admit the node.
    private var warnings: [String] {
        joinRequests.map {
            let exposure = $0.hasPrivatePages == true ? PrivatePageExposure(node: $0.name).warning : nil
            return
                "\(TerminalText.escape($0.name)) at \($0.address) wants to join this cluster, but doesn't have its key. If it's "
                + "your node and `bramble status` there shows the same fingerprint, run `sudo bramble admit "
                + "\($0.fingerprint)`." + (exposure.map { " " + $0 } ?? "")
        }
    }
}
