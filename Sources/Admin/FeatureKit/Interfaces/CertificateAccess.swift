/// Which certificates this node's web server has. No call blocks.
package protocol CertificateAccess: Sendable {
    /// Whether the web server has a certificate.
    var hasCertificate: Bool { get }
    /// Whether the owner's certificate replaces the cluster's CA and ACME, even if it can't be used.
    var usesOwnCertificate: Bool { get }
    /// Whether this node has a usable certificate of the owner.
    var hasOwnCertificate: Bool { get }
    /// The names in the owner's certificates, or else the configured names in the one from ACME.
    var certifiedNames: [String] { get }
}

/// The job that fills `ServiceAccess.certificateStore`. The daemon finds it among the jobs.
package protocol CertificateProvider: Sendable {
    /// Whether it has installed a certificate for the settings in force.
    var hasCertificate: Bool { get }
    /// The DER certificate of the cluster's CA, for installing in browsers; nil if this node does not use that CA.
    var caCertificate: [UInt8]? { get }

    /// The response to an ACME HTTP-01 challenge, whichever node or home placed the order; nil for an unknown token.
    func keyAuthorization(forToken token: String, host: String) -> String?
    /// Installs the certificates that the settings and `ServiceAccess.ownCertificates` ask for, as far as they are
    /// available now. The daemon calls it before the web server starts or applies settings, and when those change.
    func installCertificates() async
}
