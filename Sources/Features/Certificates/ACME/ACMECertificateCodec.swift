internal import Certificates
internal import ClusterState
internal import Crypto
internal import FoundationEssentials
internal import SwiftASN1
internal import X509

/// Encodes the CSR that finalizes an order, and decodes the certificate chain that comes back.
enum ACMECertificateCodec {
    /// A chain needs only a few certificates. More would waste space in the replicated records.
    private static let maxChainLength = 8

    /// The DER certificate signing request (RFC 2986), signed with the order's key.
    static func makeCSR(for order: Issuance.Order) throws -> [UInt8] {
        let extensions = try Certificate.Extensions {
            SubjectAlternativeNames(Issuance.Order.identifiers(for: order.names).map { .dnsName($0) })
        }
        let request = try CertificateSigningRequest(
            version: .v1, subject: DistinguishedName(),
            privateKey: .init(try P256.Signing.PrivateKey(rawRepresentation: order.key)),
            attributes: .init([.init(ExtensionRequest(extensions: extensions))]), signatureAlgorithm: .ecdsaWithSHA256)
        var serializer = DER.Serializer()
        try serializer.serialize(request)
        return serializer.serializedBytes
    }

    /// Parses a PEM chain, and checks that its leaf matches the order's key and names.
    static func parseChain(_ pem: [UInt8], for order: Issuance.Order) throws(ACMEError) -> Issuance.IssuedCertificate {
        do {
            let documents = try PEMDocument.parseMultiple(pemString: String(decoding: pem, as: UTF8.self))
            let chain = try documents.prefix(maxChainLength).map { try Certificate(pemDocument: $0) }
            let key = try P256.Signing.PrivateKey(rawRepresentation: order.key)
            if let leaf = chain.first, leaf.publicKey == .init(key.publicKey), leaf.notValidBefore < leaf.notValidAfter,
                Set(Issuance.Order.identifiers(for: order.names)).isSubset(of: try leaf.dnsNames())
            {
                let pems = try chain.map { try $0.serializeAsPEM().pemString }
                let (start, end) = (leaf.notValidBefore, leaf.notValidAfter)
                return Issuance.IssuedCertificate(
                    spec: order.spec, validity: Int64(start.timeIntervalSince1970)..<Int64(end.timeIntervalSince1970),
                    chain: Array((pems.joined(separator: "\n") + "\n").utf8), key: order.key, names: order.names)
            }
        } catch {
            throw ACMEError(.other, "the certificate can't be read: \(error)", invalidatesOrder: true)
        }
        throw ACMEError(.other, "the issuer has sent a certificate that wasn't ordered", invalidatesOrder: true)
    }
}
