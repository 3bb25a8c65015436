internal import Crypto
internal import FoundationEssentials
internal import SwiftASN1
internal import X509

/// The certificates with which the engines of one generation know each other, as PEM.
///
/// Each node derives the same CA key from the plan and issues its own, so nothing has to be exchanged or renewed. The
/// engines of another generation are refused.
struct DataCredentials: Sendable {
    let authority: String
    let certificate: String
    let key: String

    init(_ plan: DataPlan) throws {
        let authorityKey = try P256.Signing.PrivateKey(rawRepresentation: plan.derive("authority \(plan.generation)"))
        let ownKey = try P256.Signing.PrivateKey(rawRepresentation: plan.derive("node \(plan.generation)"))
        let issuer = try DistinguishedName { CommonName("Bramble data \(plan.generation)") }
        let identifier = SubjectKeyIdentifier(hash: .init(authorityKey.publicKey))
        func issue(_ subject: DistinguishedName, _ key: P256.Signing.PublicKey, _ extensions: Certificate.Extensions)
            throws -> String
        {
            // From 1970 to 9999, because a Pi may not know the time.
            try Certificate(
                version: .v3, serialNumber: .init(), publicKey: .init(key),
                notValidBefore: Date(timeIntervalSince1970: 0),
                notValidAfter: Date(timeIntervalSince1970: 253_402_300_799), issuer: issuer, subject: subject,
                signatureAlgorithm: .ecdsaWithSHA256, extensions: extensions, issuerPrivateKey: .init(authorityKey)
            ).serializeAsPEM().pemString + "\n"
        }
        authority = try issue(
            issuer, authorityKey.publicKey,
            Certificate.Extensions {
                Critical(BasicConstraints.isCertificateAuthority(maxPathLength: 0))
                Critical(KeyUsage(keyCertSign: true))
                identifier
            })
        certificate = try issue(
            DistinguishedName { CommonName("node") }, ownKey.publicKey,
            Certificate.Extensions {
                Critical(KeyUsage(digitalSignature: true))
                try ExtendedKeyUsage([.serverAuth, .clientAuth])
                SubjectAlternativeNames([.dnsName("*.\(EngineAddress.domain)")])
                AuthorityKeyIdentifier(keyIdentifier: identifier.keyIdentifier)
            })
        key = ownKey.pemRepresentation + "\n"
    }
}
