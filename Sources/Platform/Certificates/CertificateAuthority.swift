internal import Crypto
internal import FoundationEssentials
internal import SwiftASN1
public import Wire
internal import X509

/// A private CA that a cluster creates for itself. Browsers that install its certificate trust every node.
///
/// Name constraints limit it to `.local` names, `localhost` and private addresses, so a stolen SD card cannot be used
/// to impersonate other websites.
public struct CertificateAuthority: Sendable {
    /// The reason why a certificate could not be created.
    public struct Failure: Error, Hashable, Sendable, CustomStringConvertible {
        /// The error message of the X.509 library.
        public let description: String
    }

    /// A validity period, in Unix seconds.
    public typealias ValidityPeriod = Range<Int64>

    private let certificate: Certificate
    private let key: P256.Signing.PrivateKey

    private static let formatVersion: UInt8 = 1
    private static let keyLength = 32
    private static let secondsPerYear: Int64 = 365 * 86400

    /// Creates a CA with a new key.
    /// - Parameter start: The start of its validity, in Unix seconds. A Pi may not know the time, so pass a date that
    ///   is certainly in the past.
    public init(from start: Int64) throws(Failure) {
        let key = P256.Signing.PrivateKey()
        let fingerprint = key.publicKey.rawRepresentation.prefix(2).map { String($0, radix: 16) }.joined()
        do {
            let name = try DistinguishedName { CommonName("Bramble cluster \(fingerprint)") }
            certificate = try Certificate(
                version: .v3, serialNumber: Certificate.SerialNumber(), publicKey: .init(key.publicKey),
                notValidBefore: Date(timeIntervalSince1970: Double(start)),
                notValidAfter: Date(timeIntervalSince1970: Double(start + 25 * Self.secondsPerYear)), issuer: name,
                subject: name,
                signatureAlgorithm: .ecdsaWithSHA256,
                extensions: try Certificate.Extensions {
                    Critical(BasicConstraints.isCertificateAuthority(maxPathLength: 0))
                    Critical(KeyUsage(keyCertSign: true))
                    Critical(Self.nameConstraints)
                    try ExtendedKeyUsage([.serverAuth])
                    SubjectKeyIdentifier(hash: .init(key.publicKey))
                }, issuerPrivateKey: .init(key))
        } catch {
            throw Failure(description: "\(error)")
        }
        self.key = key
    }

    /// The private, link-local and loopback ranges, which no public website uses.
    private static let permittedNetworks = [
        "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "169.254.0.0/16", "127.0.0.0/8", "fc00::/7", "fe80::/10",
        "::1/128",
    ].compactMap(IPNetwork.init)

    private static var nameConstraints: NameConstraints {
        NameConstraints(
            permittedDNSDomains: ["local", "localhost"],
            permittedIPRanges: permittedNetworks.map { network in
                let mask = network.networkAddress.bytes.indices.map { index in
                    UInt8(truncatingIfNeeded: 0xFF00 >> max(0, min(8, network.prefix - index * 8)))
                }
                return ASN1OctetString(contentBytes: (network.networkAddress.bytes + mask)[...])
            })
    }

    // MARK: - Serialization

    /// The private key and certificate, as replicated between nodes. Anyone who has these bytes can issue certificates.
    public var secret: [UInt8] { [Self.formatVersion] + Array(key.rawRepresentation) + certificateDER }

    /// Decodes a CA from its ``secret``; nil if the bytes are invalid.
    public init?(secret: [UInt8]) {
        guard secret.first == Self.formatVersion, secret.count > Self.keyLength + 1,
            let key = try? P256.Signing.PrivateKey(rawRepresentation: secret[1...Self.keyLength]),
            let certificate = try? Certificate(derEncoded: Array(secret[(Self.keyLength + 1)...])),
            certificate.publicKey == .init(key.publicKey)
        else { return nil }
        (self.key, self.certificate) = (key, certificate)
    }

    /// The CA certificate in DER format, for installing in browsers and phones.
    public var certificateDER: [UInt8] {
        var serializer = DER.Serializer()
        do { try serializer.serialize(certificate) } catch { return [] }
        return serializer.serializedBytes
    }

    // MARK: - Issuing

    /// Issues a server certificate for these names and addresses, and returns it with its key as PEM. Addresses outside
    /// the permitted networks are left out.
    public func issue(
        for names: [String], _ addresses: [IPAddress], during period: ValidityPeriod
    ) throws(Failure) -> (chain: [UInt8], key: [UInt8]) {
        let leafKey = P256.Signing.PrivateKey()
        let permitted = addresses.filter { address in Self.permittedNetworks.contains { $0.contains(address) } }
        let alternativeNames =
            names.map { GeneralName.dnsName($0) }
            + permitted.map { .ipAddress(ASN1OctetString(contentBytes: $0.bytes[...])) }
        do {
            let issued = try Certificate(
                version: .v3, serialNumber: Certificate.SerialNumber(), publicKey: .init(leafKey.publicKey),
                notValidBefore: Date(timeIntervalSince1970: Double(period.lowerBound)),
                notValidAfter: min(Date(timeIntervalSince1970: Double(period.upperBound)), certificate.notValidAfter),
                issuer: certificate.subject,
                subject: try DistinguishedName { CommonName(names.first ?? "bramble.local") },
                signatureAlgorithm: .ecdsaWithSHA256,
                extensions: try Certificate.Extensions {
                    Critical(BasicConstraints.notCertificateAuthority)
                    Critical(KeyUsage(digitalSignature: true))
                    try ExtendedKeyUsage([.serverAuth])
                    SubjectAlternativeNames(alternativeNames)
                    AuthorityKeyIdentifier(
                        keyIdentifier: SubjectKeyIdentifier(hash: certificate.publicKey).keyIdentifier)
                    SubjectKeyIdentifier(hash: .init(leafKey.publicKey))
                }, issuerPrivateKey: .init(key))
            return (Array(try issued.serializeAsPEM().pemString.utf8), Array(leafKey.pemRepresentation.utf8))
        } catch {
            throw Failure(description: "\(error)")
        }
    }
}
