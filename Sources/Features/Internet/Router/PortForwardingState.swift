internal import Wire

/// The result of the last refresh of the router's mappings.
struct PortForwardingState: Hashable, Sendable {
    /// The protocol that the router speaks; nil if it doesn't answer.
    var protocolName: String?
    /// The floating address that the mappings lead to.
    var client: IPAddress?
    /// The external ports that are forwarded.
    var ports: [UInt16] = []
    /// Warnings, in full sentences.
    var problems: [String] = []

    /// The forwarded ports; nil if there are none.
    var status: ForwardingStatus? {
        guard let protocolName, let client, !ports.isEmpty else { return nil }
        return ForwardingStatus(ports: ports, address: "\(client)", protocolName: protocolName)
    }
}

/// The warnings about port forwarding.
enum PortForwardingText {
    private static let stillWorks = "Your own network still gets the site."

    static let noRoute =
        "No ports are forwarded, because no IPv4 floating address is in the network of this node's router. "
        + "\(stillWorks) Give the cluster one with floating.addresses, or switch internet.forward_ports off."

    static func silentRouter(_ gateway: IPAddress, to client: IPAddress) -> String {
        "The router at \(gateway) answers neither UPnP nor NAT-PMP, so it can't be asked to forward ports. "
            + "\(stillWorks) Switch UPnP on in the router, or forward ports 80 and 443 to \(client) there."
    }

    static func notPublic(_ address: IPAddress?) -> String {
        "Forwarding ports doesn't help, because the router has no public address"
            + (address.map { " (it has \($0))" } ?? "")
            + ". It is offline, or behind another router or your provider's CGNAT. \(stillWorks) "
            + "`bramble check --outside` says more."
    }

    static func failure(_ error: RouterError, port: UInt16, to client: IPAddress) -> String {
        switch error {
        case .portTaken(let other) where other == client:
            "The router has a rule for port \(port) that is switched off or leads to another port of \(client). "
                + "Bramble leaves it alone. Correct or remove it in the router."
        case .portTaken(let other):
            "The router already uses port \(port) for \(other.map { "\($0)" } ?? "something else"), so it isn't "
                + "forwarded to \(client). Bramble leaves that alone. \(stillWorks) Remove that rule in the router."
        case .staleMapping(let old):
            "The router still forwards port \(port) to \(old.map { "\($0)" } ?? "another address"), the cluster's "
                + "old address. Most routers end that within ten minutes. To be faster, remove the rule in the router."
        case .notAllowed:
            "The router doesn't let \(client) have port \(port). \(stillWorks) Allow it in the router's UPnP "
                + "settings, which often exclude ports below 1024, or forward the port there."
        case .failed(let code):
            "The router refuses to forward port \(port), with error \(code). \(stillWorks) Forward it to \(client) "
                + "in the router."
        case .noAnswer: "The router didn't answer the request for port \(port). Bramble tries again."
        }
    }
}
