internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Settings

/// Answers `bramble certificate` and `bramble certificate renew`.
struct CertificateRequests {
    private let https: Configuration.HTTPS
    private let facts: Facts.Contents

    init(_ https: Configuration.HTTPS, facts: Facts.Contents) { (self.https, self.facts) = (https, facts) }

    private static let off = "HTTPS is off. Turn it on with enabled = true under [https]."

    /// What is wanted of an issuer; nil if the certificate comes from elsewhere.
    var wish: CertificateWish? {
        guard https.isOn, https.certificate.isEmpty, !https.names.isEmpty else { return nil }
        return CertificateWish(issuer: https.issuer, names: https.names)
    }

    /// Why nothing can be renewed now; nil if it can.
    var renewalRefusal: String? {
        if !https.isOn { return Self.off }
        if !https.certificate.isEmpty {
            return "The certificate comes from \(https.certificate). Renew it with your CA, and replace that file."
        }
        if https.names.isEmpty {
            return
                "The cluster renews its own certificates by itself. For one from Let's Encrypt, set names under [https]."
        }
        return WallClock.isSet ? nil : "This node doesn't know the time yet. Check that it can reach the Internet."
    }

    var reply: ControlReply {
        guard https.isOn else { return .failed(Self.off) }
        var reply = ControlReply.done()
        if let wish {
            reply.certificate = Self.report(facts.node?.site.issuance ?? Issuance(kept: nil), for: wish)
        } else {
            let source: CertificateReport.Source = https.certificate.isEmpty ? .cluster : .files
            reply.certificate = facts.certificate ?? CertificateReport(source, names: [], issuer: nil, expires: nil)
            reply.certificate?.lastError = facts.certificateProblem
        }
        return reply
    }

    private static func report(_ issuance: Issuance, for wish: CertificateWish) -> CertificateReport {
        let (issued, history) = (issuance.issued, issuance.history(for: wish))
        var report = CertificateReport(
            .acme, names: issued?.names ?? [], issuer: issued?.wish.issuer ?? wish.issuer,
            expires: issued?.period.upperBound)
        report.lastError = history.failure?.text(for: wish)
        report.failedNames = history.failedNames.map { .init(name: $0.name, error: $0.detail) }
        guard WallClock.isSet else { return report }
        let now = Int64(time(nil))
        let next = issuance.nextTry(for: wish, at: now)
        (report.isRenewing, report.nextAttempt) = (next <= now, next <= now ? nil : next)
        return report
    }
}
