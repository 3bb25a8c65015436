internal import FoundationEssentials
public import Publishing
internal import SwiftASN1
internal import X509

/// When an issuer wants a certificate renewed (ARI, RFC 9773). For a revoked one, the window is in the past.
public struct RenewalWindow: Hashable, Sendable {
    /// In seconds since 1970; nil if the issuer has no ARI.
    public var period: Range<Int64>?
    /// After how many seconds to ask again, if the issuer says so.
    public var retryAfter: Int64?

    /// Asks the issuer of a certificate. It needs no account.
    public init(of issued: Issuance.IssuedCertificate, transport send: ACMETransport) async throws(ACMEError) {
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

    /// The authority key identifier and the serial number (§4.1); nil if the certificate lacks the first.
    static func certificateID(of issued: Issuance.IssuedCertificate) -> String? {
        let documents = try? PEMDocument.parseMultiple(pemString: String(decoding: issued.chain, as: UTF8.self))
        guard let certificate = documents?.first.flatMap({ try? Certificate(pemDocument: $0) }),
            let authority = try? certificate.extensions.authorityKeyIdentifier?.keyIdentifier
        else { return nil }
        // As DER has it: a positive number with its highest bit set gets a zero in front.
        let serial = certificate.serialNumber.bytes
        let padding: [UInt8] = serial.first.map { $0 < 0x80 } == true ? [] : [0]
        return Base64URL.encode(authority) + "." + Base64URL.encode(padding + serial)
    }

    /// An RFC 3339 time. Boulder writes nanoseconds.
    private static func parseTimestamp(_ text: String) -> Int64? {
        let whole = text.prefix(19) + text.dropFirst(19).drop { $0 == "." || $0.isNumber }
        guard let seconds = (try? Date(String(whole), strategy: .iso8601))?.timeIntervalSince1970, abs(seconds) < 1e12
        else { return nil }
        return Int64(seconds)
    }
}
