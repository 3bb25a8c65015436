internal import Crypto
internal import FoundationEssentials
internal import Publishing
internal import SwiftASN1
internal import X509

/// What is sent to an issuer to get a certificate, and what comes back.
enum IssuedChain {
    /// Some certificates lead to one that browsers know; more than these would only fill the records.
    private static let mostCertificates = 8

    /// The request for a certificate, signed with its key (RFC 2986).
    static func request(for order: Issuance.Order) throws -> [UInt8] {
        let extensions = try Certificate.Extensions {
            SubjectAlternativeNames(order.names.map { .dnsName($0) })
        }
        let request = try CertificateSigningRequest(
            version: .v1, subject: DistinguishedName(),
            privateKey: .init(try P256.Signing.PrivateKey(rawRepresentation: order.key)),
            attributes: .init([.init(ExtensionRequest(extensions: extensions))]), signatureAlgorithm: .ecdsaWithSHA256)
        var serializer = DER.Serializer()
        try serializer.serialize(request)
        return serializer.serializedBytes
    }

    /// The certificate that an issuer has sent, if it is the one that was ordered.
    static func read(_ text: [UInt8], for order: Issuance.Order) throws(IssuerFailure) -> Issuance.Issued {
        do {
            let documents = try PEMDocument.parseMultiple(pemString: String(decoding: text, as: UTF8.self))
            let chain = try documents.prefix(mostCertificates).map { try Certificate(pemDocument: $0) }
            let key = try P256.Signing.PrivateKey(rawRepresentation: order.key)
            if let own = chain.first, own.publicKey == .init(key.publicKey), own.notValidBefore < own.notValidAfter,
                Set(order.names).isSubset(of: try names(of: own))
            {
                let lines = try chain.map { try $0.serializeAsPEM().pemString }
                let (start, end) = (own.notValidBefore, own.notValidAfter)
                return Issuance.Issued(
                    wish: order.wish, period: Int64(start.timeIntervalSince1970)..<Int64(end.timeIntervalSince1970),
                    chain: Array((lines.joined(separator: "\n") + "\n").utf8), key: order.key, names: order.names)
            }
        } catch {
            throw IssuerFailure(.other, "the certificate can't be read: \(error)", endsOrder: true)
        }
        throw IssuerFailure(.other, "the issuer has sent a certificate that wasn't ordered", endsOrder: true)
    }

    static func names(of certificate: Certificate) throws -> Set<String> {
        let names: [String?] =
            try certificate.extensions.subjectAlternativeNames?.map { name in
                if case .dnsName(let text) = name { text.lowercased() } else { nil }
            } ?? []
        return Set(names.compactMap { $0 })
    }
}
