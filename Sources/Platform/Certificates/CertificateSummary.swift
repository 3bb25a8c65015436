internal import FoundationEssentials
internal import SwiftASN1
package import X509

/// The fields of a certificate that status reports show.
public struct CertificateSummary: Hashable, Sendable {
    /// The host names that it's valid for.
    public let names: [String]
    /// All subject alternative names, including IP addresses, in a form that is only for comparison.
    public let alternativeNames: Set<String>
    /// The distinguished name of the CA that signed it.
    public let issuer: String
    /// The expiry time, in Unix seconds.
    public let notAfter: Int64

    /// Parses a DER certificate; nil if it is invalid.
    public init?(der: [UInt8]) {
        guard let certificate = try? Certificate(derEncoded: der) else { return nil }
        names = ((try? certificate.dnsNames()) ?? []).sorted()
        let all = try? certificate.extensions.subjectAlternativeNames
        alternativeNames = Set(all?.map { "\($0)".lowercased() } ?? [])
        (issuer, notAfter) = ("\(certificate.issuer)", Int64(certificate.notValidAfter.timeIntervalSince1970))
    }
}

extension Certificate {
    /// The certificate's DNS subject alternative names, in lower case.
    package func dnsNames() throws -> Set<String> {
        let names: [String?] =
            try extensions.subjectAlternativeNames?.map { name in
                if case .dnsName(let text) = name { text.lowercased() } else { nil }
            } ?? []
        return Set(names.compactMap { $0 })
    }
}
