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
    public init(of issued: Issuance.Issued, by send: IssuerTransport) async throws(IssuerFailure) {
        let directory = try await IssuerExchange.directory(at: issued.wish.issuer, send)
        guard let base = directory.renewalInfo, let identifier = Self.identifier(of: issued) else { return }
        let url = base + (base.hasSuffix("/") ? "" : "/") + identifier
        try IssuerExchange.check(url)
        let response = try await send(IssuerRequest(url: url))
        guard response.status == 200 else { throw IssuerFailure(response) }
        let window = try IssuerExchange.read(IssuerMessage.RenewalInfo.self, response).suggestedWindow
        guard let start = Self.seconds(window.start), let end = Self.seconds(window.end), start < end else {
            throw IssuerFailure(.other, "the issuer's renewal window isn't valid")
        }
        (period, retryAfter) = (start..<end, response.pause)
    }

    /// The authority key identifier and the serial number (§4.1); nil if the certificate lacks the first.
    static func identifier(of issued: Issuance.Issued) -> String? {
        let documents = try? PEMDocument.parseMultiple(pemString: String(decoding: issued.chain, as: UTF8.self))
        guard let certificate = documents?.first.flatMap({ try? Certificate(pemDocument: $0) }),
            let authority = try? certificate.extensions.authorityKeyIdentifier?.keyIdentifier
        else { return nil }
        // As DER has it: a positive number with its highest bit set gets a zero in front.
        let serial = certificate.serialNumber.bytes
        let padding: [UInt8] = serial.first.map { $0 < 0x80 } == true ? [] : [0]
        return Base64URL.text(authority) + "." + Base64URL.text(padding + serial)
    }

    /// An RFC 3339 time. Boulder writes nanoseconds.
    private static func seconds(_ text: String) -> Int64? {
        let whole = text.prefix(19) + text.dropFirst(19).drop { $0 == "." || $0.isNumber }
        guard let seconds = (try? Date(String(whole), strategy: .iso8601))?.timeIntervalSince1970, abs(seconds) < 1e12
        else { return nil }
        return Int64(seconds)
    }
}
