internal import Certificates
internal import ClusterState
internal import FeatureKit
internal import NodeCore
internal import Settings

extension DaemonState {
    var hasCertificate: Bool { snapshot.certificateProvider?.hasCertificate == true }
}

extension DaemonState.Snapshot {
    var certifiedNames: [String] {
        if let own = ownCertificates { return [own.primary, own.named].flatMap { $0?.summary?.names ?? [] } }
        let names = configuration.https.names
        return names.isEmpty ? [] : node?.records.issuance.issued?.names.filter(names.contains) ?? []
    }

    /// The job that installs the certificates; nil until the jobs exist.
    var certificateProvider: (any CertificateProvider)? { jobs.first((any CertificateProvider).self) }
}
