internal import ClusterState
internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import NodeCore
internal import Settings

/// Handles the commands `bramble certificate` and `bramble certificate renew`.
struct CertificateCommandHandler {
    private let https: Configuration.HTTPS
    private let snapshot: DaemonState.Snapshot

    init(_ snapshot: DaemonState.Snapshot) { (https, self.snapshot) = (snapshot.configuration.https, snapshot) }

    private static let httpsOffMessage = "HTTPS is off. Turn it on with `bramble config set https.enabled true`."

    /// The certificate to order through ACME; nil if ACME is not used.
    var desiredCertificate: CertificateSpec? {
        guard https.isEnabled, snapshot.ownCertificates == nil, !https.names.isEmpty else { return nil }
        return CertificateSpec(directoryURL: https.acmeDirectoryURL, names: https.names)
    }

    /// The reason why a renewal is not possible now; nil if it is possible.
    var renewalRejectionReason: String? {
        if !https.isEnabled { return Self.httpsOffMessage }
        if snapshot.ownCertificates != nil {
            return "The cluster uses a certificate of your own. Renew it with your CA. Then replace "
                + (https.certificateFile.isEmpty ? "its files" : https.certificateFile)
                + ", or run `bramble certificate set`."
        }
        if https.names.isEmpty {
            return
                "The cluster renews its own certificates by itself. For one from Let's Encrypt, run `bramble config set https.names NAME`."
        }
        if let node = snapshot.node, HeldSettings.pausesOrders(in: node.settings) {
            return "After a restore, no certificate is ordered until you run `bramble restore confirm`."
        }
        return WallClock.isSynchronized
            ? nil : "This node doesn't know the time yet. Check that it can reach the Internet."
    }

    /// The reply that describes the current certificate and its renewal.
    var statusReply: ControlReply {
        guard https.isEnabled else { return .failure(Self.httpsOffMessage) }
        if let desiredCertificate {
            let issuance = snapshot.node?.records.issuance ?? Issuance(SharedRecords())
            return GetCertificate.reply(Self.makeReport(issuance, for: desiredCertificate))
        }
        let source: CertificateReport.Source = snapshot.ownCertificates == nil ? .cluster : .files
        var report = snapshot.certificate ?? CertificateReport(source, names: [], issuer: nil, expires: nil)
        report.lastError = snapshot.certificateProblem
        return GetCertificate.reply(report)
    }

    private static func makeReport(_ issuance: Issuance, for desired: CertificateSpec) -> CertificateReport {
        let (issued, history) = (issuance.issued, issuance.history(for: desired))
        var report = CertificateReport(
            .acme, names: issued?.names ?? [], issuer: issued?.spec.directoryURL ?? desired.directoryURL,
            expires: issued?.validity.upperBound)
        report.lastError = history.failure?.text(for: desired)
        report.failedNames = history.failedNames.map { .init(name: $0.name, error: $0.detail) }
        guard WallClock.isSynchronized else { return report }
        let now = Int64(time(nil))
        let next = issuance.nextAttempt(for: desired, at: now)
        (report.isRenewing, report.nextAttempt) = (next <= now, next <= now ? nil : next)
        return report
    }
}
