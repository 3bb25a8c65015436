public import ControlAPI
internal import Settings

/// How far a node has come on its way out of service or back, as one node's report shows it.
public struct DrainProgress: Codable, Hashable, Sendable {
    /// The node's ID.
    public var node: String
    /// Its name.
    public var name: String
    /// Whether it says that it is out of service.
    public var isDraining: Bool
    /// The floating addresses that it holds.
    public var addresses: [String]
    /// On how many connections it still answers a request; nil where that is not known: the report of another node does
    /// not tell.
    public var requestsInFlight: Int?
    /// Whether another node is still answering visitors; nil if not, or if that is not known.
    public var isFinishing: Bool?
    /// Whether it is heard from.
    public var isHeard: Bool
    /// The floating addresses that nobody holds: while no other node serves, the page is gone with this one.
    public var unheld: [String]

    /// What the report says of the node with this ID; nil if nothing.
    public init?(of id: String, in report: StatusReport) {
        guard let member = report.cluster.members.first(where: { $0.id == id }) else { return nil }
        node = id
        name = member.name
        isDraining = member.isSelf ? report.node.isDraining : member.isDraining
        addresses = report.floating.filter { member.isSelf ? $0.state == .active : $0.holderID == id }.map(\.address)
        requestsInFlight = member.isSelf ? report.http.requestsInFlight : nil
        isFinishing = member.isFinishing
        unheld = report.floating.filter { !$0.isHeld }.map(\.address)
        isHeard = member.state == .alive || member.state == .suspect
    }

    /// Whether it can be switched off without anybody's noticing.
    public var isDrained: Bool {
        isDraining && addresses.isEmpty && (requestsInFlight ?? 0) == 0 && isFinishing != true
    }

    /// What it is doing, for people.
    public var text: String {
        let name = TerminalText.escape(name)
        guard isHeard else {
            // The order may have arrived all the same: a node that hangs reads it when it goes on.
            return isDraining
                ? "\(name) stopped answering. Before that, it was out of service."
                : "\(name) stopped answering. It may still do what you asked when it comes back."
        }
        guard isDraining else { return "\(name) is in service" }
        var pending: [String] = []
        if !addresses.isEmpty { pending.append("still has \(HumanFormat.list(addresses))") }
        if let requestsInFlight, requestsInFlight > 0 {
            pending.append("is still answering \(HumanFormat.count(requestsInFlight, "request"))")
        }
        if isFinishing == true { pending.append("is still answering visitors") }
        if !pending.isEmpty { return "\(name) is going out of service: it \(pending.joined(separator: " and "))" }
        let requests = requestsInFlight == nil ? "" : " and no unfinished requests"
        return "\(name) is out of service: it has no floating address\(requests)"
    }

    enum CodingKeys: String, CodingKey {
        case node, name, addresses, unheld
        case isDraining = "draining"
        case isFinishing = "finishing"
        case requestsInFlight = "requests_in_flight"
        case isHeard = "heard"
    }
}
