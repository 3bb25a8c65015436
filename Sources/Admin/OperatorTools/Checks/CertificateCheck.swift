internal import ClusterState
internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Publishing
internal import Settings
internal import WebServer

/// Checks whether browsers will accept the configured certificate.
enum CertificateCheck {
    private static let subject = "certificate"
    private static let unaffected = "the site over HTTP"

    /// Checks the certificate files or the ACME certificate. There are no findings if the cluster's own CA issues all
    /// certificates.
    ///
    /// `storedState` is the replicated state from the node's disk. `now` is Unix time in seconds, or nil if the clock
    /// is not set. With `isShared`, the cluster has the owner's certificate, so this node needs no files.
    static func findings(_ https: Configuration.HTTPS, isShared: Bool = false, storedState: [UInt8]? = nil, now: Int64?)
        -> [Finding]
    {
        guard https.isEnabled else { return [] }
        if isShared, access(https.certificateFile, F_OK) != 0, errno == ENOENT {
            return [.good(subject, "your own, from the cluster; `bramble certificate` shows it")]
        }
        if !https.certificateFile.isEmpty { return [checkFiles(https, now)] }
        let spec = CertificateSpec(directoryURL: https.acmeDirectoryURL, names: https.names)
        return spec.names.isEmpty ? [] : [checkACME(spec, SiteReplication.records(in: storedState).issuance, now)]
    }

    /// Checks whether an ACME certificate has been issued for the public names.
    private static func checkACME(_ spec: CertificateSpec, _ issuance: Issuance, _ now: Int64?) -> Finding {
        if let warning = issuance.warning(for: spec, at: now) {
            return .warning(subject, warning.problem, unaffected: unaffected, advice: warning.advice)
        }
        let names = HumanFormat.list(spec.names)
        guard let issued = issuance.issued, issued.spec == spec else {
            return .good(subject, "none yet for \(names): the nodes request it while they run")
        }
        return .good(subject, "\(names), until \(DateText.format(UInt64(clamping: issued.validity.upperBound)))")
    }

    private static func checkFiles(_ https: Configuration.HTTPS, _ now: Int64?) -> Finding {
        let files: (chain: [UInt8], key: [UInt8])
        do throws(SystemError) {
            files = (
                try WholeFile.read(https.certificateFile, limit: 1 << 20),
                try WholeFile.read(https.keyFile, limit: 1 << 20)
            )
        } catch {
            let advice =
                error.code == ENOENT
                ? "Put the file there, or correct the path under [https]." : "Make it readable for the service's user."
            return .problem(subject, "\(error)", unaffected: unaffected, advice: advice)
        }
        return switch ServerCertificate(chain: files.chain, key: files.key).warning(at: now) {
        case nil: .good(subject, https.certificateFile)
        case .unusable(let reason):
            .problem(
                subject, "\(https.certificateFile) and \(https.keyFile) can't be used: \(reason)",
                unaffected: unaffected,
                advice: "Put the right files there. A running node reads them again by itself.")
        case .expired:
            .problem(
                subject, "\(https.certificateFile) has expired, so browsers refuse it", unaffected: unaffected,
                advice: "Renew it. A running node reads the new file by itself.")
        case .expires(let days):
            .warning(
                subject, "\(https.certificateFile) expires in \(HumanFormat.count(Int(days), "day"))",
                advice: "Renew it. A running node reads the new file by itself.")
        }
    }
}
