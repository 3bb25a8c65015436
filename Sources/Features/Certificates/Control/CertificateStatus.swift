internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import NodeCore
internal import OperatorTools
internal import Settings

/// This node's certificate and its renewal at one moment.
struct CertificateStatus {
    let installed: CertificateManager.Installed
    private let view: NodeView
    private let source: CertificateSource

    private static let httpsOff = Refusal("HTTPS is off. Turn it on with `bramble config set https.enabled true`.")

    init(_ context: any FeatureContext, _ installed: CertificateManager.Installed) {
        (self.installed, view) = (installed, context.node.view)
        source = CertificateSource(view.configuration.https, own: context.service.ownCertificates)
    }

    /// Returns the certificate to renew, or throws why a renewal is not possible now.
    func renewable() throws(Refusal) -> CertificateSpec {
        switch source {
        case .off: throw Self.httpsOff
        case .own:
            let file = view.configuration.https.certificateFile
            throw Refusal(
                "The cluster uses a certificate of your own. Renew it with your CA. Then replace "
                    + "\(file.isEmpty ? "its files" : file), or run `bramble certificate set`.")
        case .clusterCA:
            throw Refusal(
                "The cluster renews its own certificates by itself. For one from Let's Encrypt, run `bramble config set https.names NAME`."
            )
        case .acme(let spec, _):
            if let node = view.node, HeldSettings.pausesOrders(in: node.settings) {
                throw Refusal("After a restore, no certificate is ordered until you run `bramble restore confirm`.")
            }
            guard WallClock.isSynchronized else {
                throw Refusal("This node doesn't know the time yet. Check that it can reach the Internet.")
            }
            return spec
        }
    }

    /// Describes the current certificate and its renewal. Throws if HTTPS is off.
    func report(_ records: SharedRecords) throws(Refusal) -> CertificateReport {
        guard source != .off else { throw Self.httpsOff }
        if let desired = source.desiredCertificate { return Self.makeReport(records.issuance, for: desired) }
        var report =
            installed.report
            ?? CertificateReport(source: source == .clusterCA ? .cluster : .files, names: [])
        report.lastError = installed.problem
        return report
    }

    private static func makeReport(_ issuance: Issuance, for desired: CertificateSpec) -> CertificateReport {
        let (issued, history) = (issuance.issued, issuance.history(for: desired))
        var report = CertificateReport(
            source: .acme, names: issued?.names ?? [], issuer: issued?.spec.directoryURL ?? desired.directoryURL,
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
