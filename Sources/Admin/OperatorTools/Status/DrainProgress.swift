public import ControlAPI
internal import Settings

/// The progress of draining or resuming a node, read from a status report.
public struct DrainProgress: Codable, Hashable, Sendable {
    /// The node's ID.
    public var nodeID: String
    /// The node's name.
    public var name: String
    /// Whether the node reports that it is out of service.
    public var isDraining: Bool
    /// The floating addresses that the node holds.
    public var heldAddresses: [String]
    /// The number of connections with an unfinished request; nil for a remote node, whose count is not in the report.
    public var requestsInFlight: Int?
    /// True if the node reports that it is still finishing requests; nil if it isn't, or if that is unknown.
    public var isFinishing: Bool?
    /// Whether the node is alive or suspect, rather than dead or left.
    public var isReachable: Bool
    /// The floating addresses without a holder, at which the site is unreachable.
    public var unheldAddresses: [String]

    /// Reads the progress of the node with this ID; nil if the report has no such member.
    public init?(of id: String, in report: StatusReport) {
        guard let member = report.cluster.members.first(where: { $0.id == id }) else { return nil }
        nodeID = id
        name = member.name
        isDraining = member.isSelf ? report.node.isDraining : member.isDraining
        heldAddresses = report.floating.filter { member.isSelf ? $0.state == .active : $0.holderID == id }.map(
            \.address)
        requestsInFlight = member.isSelf ? report.http.requestsInFlight : nil
        isFinishing = member.isFinishingRequests
        unheldAddresses = report.floating.filter { !$0.isHeld }.map(\.address)
        isReachable = member.state == .alive || member.state == .suspect
    }

    /// Whether the node can be switched off without affecting clients.
    public var isDrained: Bool {
        isDraining && heldAddresses.isEmpty && (requestsInFlight ?? 0) == 0 && isFinishing != true
    }

    /// The user-facing progress message.
    public var text: String {
        let name = TerminalText.escape(name)
        guard isReachable else {
            // The request may still have arrived: a hung node processes it when it recovers.
            return isDraining
                ? "\(name) stopped answering. Before that, it was out of service."
                : "\(name) stopped answering. It may still do what you asked when it comes back."
        }
        guard isDraining else { return "\(name) is in service" }
        var pending: [String] = []
        if !heldAddresses.isEmpty { pending.append("still has \(HumanFormat.list(heldAddresses))") }
        if let requestsInFlight, requestsInFlight > 0 {
            pending.append("is still answering \(HumanFormat.count(requestsInFlight, "request"))")
        }
        if isFinishing == true { pending.append("is still answering visitors") }
        if !pending.isEmpty { return "\(name) is going out of service: it \(pending.joined(separator: " and "))" }
        let requests = requestsInFlight == nil ? "" : " and no unfinished requests"
        return "\(name) is out of service: it has no floating address\(requests)"
    }

    enum CodingKeys: String, CodingKey {
        case name
        case nodeID = "node"
        case heldAddresses = "addresses"
        case unheldAddresses = "unheld"
        case isDraining = "draining"
        case isFinishing = "finishing"
        case requestsInFlight = "requests_in_flight"
        case isReachable = "heard"
    }
}
