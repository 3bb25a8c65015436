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
