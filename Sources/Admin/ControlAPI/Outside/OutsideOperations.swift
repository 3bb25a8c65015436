package import Wire

/// Returns a report on the certificate that clients get.
package struct GetCertificate: ControlOperation {
    package typealias Output = CertificateReport
    package static let signature = Signature.flat("certificate", output: ["certificate"])
    package static let endpoints: [Endpoint<CertificateReport>] = [
        .init(
            .get, "/api/certificate", scope: .admin,
            summary: "Returns the certificate's names, issuer and expiry, and the state of its renewal.")
    ]

    package init() {}

    package var permissions: [Permission] { [.group] }
}

/// Requests a new certificate from the ACME server now.
package struct RenewCertificate: ControlOperation {
    package typealias Output = CertificateReport
    package static let signature = Signature.flat("renew_certificate", output: ["certificate"])
    package static let endpoints: [Endpoint<CertificateReport>] = [
        .init(
            .post, "/api/certificate/renew", scope: .admin,
            summary: "Asks the issuer for a new certificate now, without waiting for it.")
    ]

    package init() {}

    package var permissions: [Permission] { [.group] }
    package var persistence: Persistence { .records }
}

/// Finds out whether visitors from the Internet reach a site.
package struct CheckOutside: ControlOperation {
    package typealias Output = OutsideFacts
    package static let signature = Signature.flat("check_outside", output: ["outside"])

    /// The site's name; nil for the first in the settings.
    package var site: HostName?

    package init(site: HostName? = nil) { self.site = site }

    package var permissions: [Permission] { [.group] }
}

/// Sets up Route 53's own failover records for the names in `[dns]`.
package struct SetUpRoute53Failover: ControlOperation {
    package static let signature = Signature.flat("route53_setup")
    package static let endpoints: [Endpoint<ControlReply>] = [
        .action(.put, "/api/dns/route53-failover", "Sets up Route 53's own failover records with health checks.")
    ]

    package init() {}

    package var permissions: [Permission] { [.group] }
}

/// Removes Route 53's own failover records.
package struct RemoveRoute53Failover: ControlOperation {
    package static let signature = Signature.flat("route53_remove")
    package static let endpoints: [Endpoint<ControlReply>] = [
        .action(.delete, "/api/dns/route53-failover", "Removes Route 53's own failover records.")
    ]

    package init() {}

    package var permissions: [Permission] { [.group] }
}
