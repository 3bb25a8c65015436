internal import Glibc
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Settings
internal import WebServer

/// Whether browsers will accept the certificate that the settings name.
enum CertificateCheck {
    private static let subject = "certificate"
    private static let unaffected = "the site over HTTP"

    /// Nothing where the cluster makes all certificates itself. `now` is in seconds since 1970, nil on a machine that doesn't know the time.
    /// - Parameter kept: what the node has on its disk of all that the nodes share.
    static func findings(_ https: Configuration.HTTPS, kept: [UInt8]? = nil, now: Int64?) -> [Finding] {
        guard https.isOn else { return [] }
        if !https.certificate.isEmpty { return [finding(https, now)] }
        let wish = CertificateWish(issuer: https.issuer, names: https.names)
        return wish.names.isEmpty ? [] : [finding(wish, Issuance(kept: kept), now)]
    }

    /// Whether the nodes have a certificate for their public names.
    private static func finding(_ wish: CertificateWish, _ issuance: Issuance, _ now: Int64?) -> Finding {
        if let notice = issuance.notice(for: wish, at: now) {
            return .warning(subject, notice.problem, unaffected: unaffected, advice: notice.advice)
        }
        let names = PlainNumbers.list(wish.names)
        guard let issued = issuance.issued, issued.wish == wish else {
            return .good(subject, "none yet for \(names): the nodes request it while they run")
        }
        return .good(subject, "\(names), until \(PlainDate.minute(UInt64(clamping: issued.period.upperBound)))")
    }

    private static func finding(_ https: Configuration.HTTPS, _ now: Int64?) -> Finding {
        let files: (chain: [UInt8], key: [UInt8])
        do throws(SystemError) {
            files = (
                try WholeFile.read(https.certificate, limit: 1 << 20), try WholeFile.read(https.key, limit: 1 << 20)
            )
        } catch {
            let advice =
                error.code == ENOENT
                ? "Put the file there, or correct the path under [https]." : "Make it readable for the service's user."
            return .problem(subject, "\(error)", unaffected: unaffected, advice: advice)
        }
        return switch ServerCertificate(chain: files.chain, key: files.key).trouble(at: now) {
        case nil: .good(subject, https.certificate)
        case .unusable(let reason):
            .problem(
                subject, "\(https.certificate) and \(https.key) can't be used: \(reason)", unaffected: unaffected,
                advice: "Put the right files there. A running node reads them again by itself.")
        case .expired:
            .problem(
                subject, "\(https.certificate) has expired, so browsers refuse it", unaffected: unaffected,
                advice: "Renew it. A running node reads the new file by itself.")
        case .expires(let days):
            .warning(
                subject, "\(https.certificate) expires in \(PlainNumbers.count(Int(days), "day"))",
                advice: "Renew it. A running node reads the new file by itself.")
        }
    }
}
