internal import ControlAPI

/// Sets up Route 53's own failover records for the names in `[dns]`.
struct SetUpRoute53Failover: ControlOperation {
    static let signature = Signature.flat("route53_setup")
    static let endpoints: [Endpoint<ControlReply>] = [
        .action(.put, "/api/dns/route53-failover", "Sets up Route 53's own failover records with health checks.")
    ]

    var permissions: [Permission] { [.group] }
}

/// Removes Route 53's own failover records.
struct RemoveRoute53Failover: ControlOperation {
    static let signature = Signature.flat("route53_remove")
    static let endpoints: [Endpoint<ControlReply>] = [
        .action(.delete, "/api/dns/route53-failover", "Removes Route 53's own failover records.")
    ]

    var permissions: [Permission] { [.group] }
}
