import Certificates
import Wire

@testable import WebServer

extension FuzzTarget {
    /// A configured certificate and key file. Loading it must yield either a certificate or an error.
    static let certificateFile = FuzzTarget("certificate-file", maxLength: 3000) {
        let issued = try? CertificateAuthority(from: 1_700_000_000).issue(
            for: ["a.local"], [], during: 1_700_000_000..<1_800_000_000)
        let both = ServerCertificate(chain: issued?.chain ?? [], key: issued?.key ?? [])
        return [both.chain + both.key, both.leaf ?? [], Array("-----BEGIN ENCRYPTED PRIVATE KEY-----END ".utf8)]
    } check: { bytes throws(Violation) in
        let certificate = ServerCertificate(chain: bytes, key: bytes)
        try require(certificate.leaf != nil || certificate.problem != nil, "neither a certificate nor a reason")
    }
}
