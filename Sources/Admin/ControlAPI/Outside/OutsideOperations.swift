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
