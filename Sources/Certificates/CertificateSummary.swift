internal import FoundationEssentials
internal import SwiftASN1
internal import X509

/// What people want to know of a certificate.
public struct CertificateSummary: Hashable, Sendable {
    /// The host names that it's valid for.
    public let names: [String]
    /// Who has signed it.
    public let issuer: String
    /// When it expires, in seconds since 1970.
    public let notAfter: Int64

    /// Nil for what can't be read.
    public init?(der: [UInt8]) {
        guard let certificate = try? Certificate(derEncoded: der) else { return nil }
        names = ((try? ACMECertificateCodec.dnsNames(of: certificate)) ?? []).sorted()
        (issuer, notAfter) = ("\(certificate.issuer)", Int64(certificate.notValidAfter.timeIntervalSince1970))
    }
}
