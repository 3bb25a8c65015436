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
