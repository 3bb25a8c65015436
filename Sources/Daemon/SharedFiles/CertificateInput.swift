internal import Certificates
internal import ClusterState
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import Settings
internal import WebServer

/// The files that `[https] certificate` and `key` name on this node, as an input to the cluster's certificate.
struct CertificateInput: Sendable {
    private let certificateFile: String
    private let keyFile: String
    /// The last matching pair that was in the files. A renewal replaces one file after the other.
    private var certificate: OwnCertificate?
    /// Why the files can't be used now.
    private var problem: String?
    private var isMissing = false

    /// Reads the files, if `https` names any.
    init(_ https: Configuration.HTTPS) {
        (certificateFile, keyFile) = (https.certificateFile, https.keyFile)
        read()
    }

    /// The Unix time in seconds; nil if the clock isn't set.
    static var now: Int64? { WallClock.isSynchronized ? Int64(time(nil)) : nil }

    func hasPaths(of https: Configuration.HTTPS) -> Bool {
        (certificateFile, keyFile) == (https.certificateFile, https.keyFile)
    }

    /// Reads the files again.
    mutating func read() {
        guard !certificateFile.isEmpty else { return }
        (problem, isMissing) = (nil, false)
        var contents: [[UInt8]] = []
        for path in [certificateFile, keyFile] {
            do throws(SystemError) {
                contents.append(try WholeFile.read(path, limit: 1 << 20))
            } catch {
                isMissing = error.code == ENOENT
                let advice = isMissing ? "Put the file there." : "Make it readable for the user bramble."
                return problem = "\(error). HTTPS needs it. \(advice)"
            }
        }
        do throws(OwnCertificate.Problem) {
            certificate = try OwnCertificate(ServerCertificate(chain: contents[0], key: contents[1]))
        } catch {
            problem = "\(certificateFile) and \(keyFile) can't be used: \(error.reason)."
        }
    }

    /// The digest of the pair in the files; nil if there is none.
    var digest: String? { certificate?.digest }

    /// Returns the edits for what has changed since the files had the digest `baseline`, and the baseline after them.
    func changes(since baseline: String?, cluster: OwnCertificate?, at now: Int64?)
        -> (edits: [SettingEdit], baseline: String?)
    {
        guard !certificateFile.isEmpty else {
            // Lines that were out of date take nothing away.
            let isSource = baseline != nil && baseline == cluster?.digest
            return (isSource ? [SettingEdit(.certificate, to: nil)] : [], nil)
        }
        guard let certificate, certificate.digest != baseline, let value = certificate.value else {
            return ([], baseline)
        }
        // An expired pair counts as read, or a start without a clock would send it.
        return (certificate.isExpired(at: now) ? [] : [SettingEdit(.certificate, to: value)], certificate.digest)
    }

    /// Returns what the node serves; nil for the cluster's CA and ACME.
    /// - Parameter stamp: The last write of the cluster's certificate, which may be its removal.
    func select(baseline: String?, cluster: OwnCertificate?, stamp: ChangeStamp?, at now: Int64?) -> OwnCertificates? {
        let own = certificate.flatMap { $0.isExpired(at: now) ? nil : $0 }
        var selection = OwnCertificates(primary: cluster, fileProblem: problem)
        if let own, own.digest != baseline || cluster?.isExpired(at: now) == true {
            selection.primary = own
        } else if let own, let cluster, !cluster.covers(own), stamp?.source != .command {
            // The nodes have certificates for different names.
            (selection.primary, selection.named) = (own, cluster)
        } else if cluster == nil {
            guard !certificateFile.isEmpty, own == nil, stamp == nil else { return nil }
            selection.fileProblem = problem ?? certificate.flatMap { expiryWarning($0, at: now) }
        }
        // All nodes may have the same bramble.toml, while only one has the files.
        if isMissing, baseline == nil, cluster != nil { selection.fileProblem = nil }
        selection.warning =
            [selection.primary, selection.named].compactMap { $0 }.lazy
            .compactMap { expiryWarning($0, at: now) }.first
        if let own, own.value == nil {
            selection.warning =
                "The other nodes don't get the certificate in \(certificateFile): with its chain and its key, it has "
                + "more than \(SettingKey.maxValueSize >> 10) KB. Remove the certificates that it doesn't need."
        }
        return selection
    }

    /// Why the files can't be used, although their lines are new: they have replaced none that worked.
    func unusedProblem(baseline: String?) -> String? { baseline == nil ? problem : nil }

    private func expiryWarning(_ served: OwnCertificate, at now: Int64?) -> String? {
        let (subject, advice) =
            served == certificate
            ? ("The certificate in \(certificateFile)", "Renew it.")
            : ("Your certificate", "Renew its files on the node that has them, or run `bramble certificate set`.")
        return switch served.summary.flatMap({ ServerCertificate.Warning(notValidAfter: $0.notAfter, at: now) }) {
        case nil, .unusable: nil
        case .expired: "\(subject) has expired, so browsers refuse it. \(advice)"
        case .expires(let days): "\(subject) expires in \(HumanFormat.count(Int(days), "day")). \(advice)"
        }
    }
}
