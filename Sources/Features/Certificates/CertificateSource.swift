internal import ClusterState
internal import FeatureKit
internal import Settings

/// Where the web server's certificates come from.
enum CertificateSource: Equatable {
    /// HTTPS is off.
    case off
    /// The owner's certificate, from this node's files or from the cluster.
    case own(OwnCertificates)
    /// The cluster's CA.
    case clusterCA
    /// An ACME server for the public names, and the cluster's CA for all others.
    case acme(CertificateSpec, ACMEAccountOptions)

    init(_ https: Configuration.HTTPS, own: OwnCertificates?) {
        if !https.isEnabled {
            self = .off
        } else if let own {
            self = .own(own)
        } else if https.names.isEmpty {
            self = .clusterCA
        } else {
            let options = ACMEAccountOptions(
                email: https.email.isEmpty ? nil : https.email,
                externalAccount: https.eabHMACKey.isEmpty ? nil : .init(keyID: https.eabKeyID, key: https.eabHMACKey))
            self = .acme(CertificateSpec(directoryURL: https.acmeDirectoryURL, names: https.names), options)
        }
    }

    /// The certificate to order through ACME; nil if ACME is not used.
    var desiredCertificate: CertificateSpec? { if case .acme(let spec, _) = self { spec } else { nil } }

    /// Whether the default certificate is issued by the cluster's CA.
    var usesClusterCA: Bool {
        switch self {
        case .off, .own: false
        case .clusterCA, .acme: true
        }
    }
}
