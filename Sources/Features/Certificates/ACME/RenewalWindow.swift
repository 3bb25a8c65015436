internal import ClusterState
internal import FoundationEssentials
internal import SwiftASN1
internal import X509

/// The period in which the CA suggests renewing a certificate (ARI, RFC 9773). For a revoked certificate, it is in the
/// past.
struct RenewalWindow: Hashable, Sendable {
    /// The window in Unix seconds; nil if the server does not support ARI.
    var period: Range<Int64>?
    /// The number of seconds until the window should be fetched again, if the server specifies one.
    var retryAfter: Int64?

    /// Fetches the renewal window of a certificate. No account is needed.
    init(of issued: Issuance.IssuedCertificate, transport send: ACMETransport) async throws(ACMEError) {
        let directory = try await ACMESession.fetchDirectory(at: issued.spec.directoryURL, send)
        guard let base = directory.renewalInfo, let identifier = Self.certificateID(of: issued) else { return }
        let url = base + (base.hasSuffix("/") ? "" : "/") + identifier
        try ACMESession.validateURL(url)
        let response = try await send(ACMERequest(url: url))
        guard response.status == 200 else { throw ACMEError(response) }
        let window = try ACMESession.decode(ACMEMessage.RenewalInfo.self, response).suggestedWindow
        guard let start = Self.parseTimestamp(window.start), let end = Self.parseTimestamp(window.end), start < end
        else {
            throw ACMEError(.other, "the issuer's renewal window isn't valid")
        }
        (period, retryAfter) = (start..<end, response.retryAfter)
    }

    /// The ARI certificate ID (§4.1): the authority key identifier and the serial number. Nil if the certificate has no
    /// such identifier.
    static func certificateID(of issued: Issuance.IssuedCertificate) -> String? {
        let documents = try? PEMDocument.parseMultiple(pemString: String(decoding: issued.chain, as: UTF8.self))
        guard let certificate = documents?.first.flatMap({ try? Certificate(pemDocument: $0) }),
            let authority = try? certificate.extensions.authorityKeyIdentifier?.keyIdentifier
        else { return nil }
        // DER prefixes a zero byte to a positive integer whose highest bit is set.
        let serial = certificate.serialNumber.bytes
        let padding: [UInt8] = serial.first.map { $0 < 0x80 } == true ? [] : [0]
        return Base64URL.encode(authority) + "." + Base64URL.encode(padding + serial)
    }

    /// Parses an RFC 3339 timestamp into Unix seconds. Drops the fraction, because Let's Encrypt sends nanoseconds.
    private static func parseTimestamp(_ text: String) -> Int64? {
        let withoutFraction = text.prefix(19) + text.dropFirst(19).drop { $0 == "." || $0.isNumber }
        guard let seconds = (try? Date(String(withoutFraction), strategy: .iso8601))?.timeIntervalSince1970,
            abs(seconds) < 1e12
        else { return nil }
        return Int64(seconds)
    }
}
