internal import Certificates
internal import ClusterState
internal import Glibc
internal import LinuxPlatform
internal import Settings
internal import WebServer

/// Where the web server's certificates come from.
enum CertificateSource: Equatable {
    /// HTTPS is off.
    case off
    /// The user's own certificate.
    case files(CertificateFiles)
    /// The cluster's CA.
    case clusterCA
    /// An ACME server for the public names, and the cluster's CA for all others.
    case acme(CertificateSpec, ACMEAccountOptions)

    init(_ https: Configuration.HTTPS) {
        if !https.isEnabled {
            self = .off
        } else if !https.certificateFile.isEmpty {
            self = .files(CertificateFiles(certificateFile: https.certificateFile, keyFile: https.keyFile))
        } else if https.names.isEmpty {
            self = .clusterCA
        } else {
            let options = ACMEAccountOptions(
                email: https.email.isEmpty ? nil : https.email,
                externalAccount: https.eabHMACKey.isEmpty ? nil : .init(keyID: https.eabKeyID, key: https.eabHMACKey))
            self = .acme(CertificateSpec(directoryURL: https.acmeDirectoryURL, names: https.names), options)
        }
    }

    /// Whether the default certificate is issued by the cluster's CA.
    var usesClusterCA: Bool {
        switch self {
        case .off, .files: false
        case .clusterCA, .acme: true
        }
    }
}

/// The paths of the user's own certificate and its key.
struct CertificateFiles: Equatable {
    let certificateFile: String
    let keyFile: String

    /// Returns the certificate if it is usable, and an error or warning message if there is one.
    func load() -> (certificate: ServerCertificate?, problem: String?) {
        var fileContents: [[UInt8]] = []
        for path in [certificateFile, keyFile] {
            do throws(SystemError) {
                fileContents.append(try WholeFile.read(path, limit: 1 << 20))
            } catch {
                let advice = error.code == ENOENT ? "Put the file there." : "Make it readable for the user bramble."
                return (nil, "\(error). HTTPS needs it. \(advice)")
            }
        }
        let certificate = ServerCertificate(chain: fileContents[0], key: fileContents[1])
        return switch certificate.warning(at: WallClock.isSynchronized ? Int64(time(nil)) : nil) {
        case nil: (certificate, nil)
        case .unusable(let reason): (nil, "\(certificateFile) and \(keyFile) can't be used: \(reason).")
        case .expired:
            (nil, "The certificate in \(certificateFile) has expired, so browsers refuse it. Renew it.")
        case .expires(let days):
            (
                certificate,
                "The certificate in \(certificateFile) expires in \(HumanFormat.count(Int(days), "day")). Renew it."
            )
        }
    }
}
