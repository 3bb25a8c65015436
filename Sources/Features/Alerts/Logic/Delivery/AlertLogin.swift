/// The URL of an alert or a heartbeat with Basic credentials.
///
/// Earlier versions reject userinfo, so the credentials are stored as ntfy's `auth` parameter, which they pass on. A
/// marker tells it from a parameter that the owner wrote. Unlike a separate setting, it can't outlive its URL.
struct AlertLogin: Sendable {
    /// The URL without the credentials.
    let url: String
    /// The value of the `Authorization` header, in unpadded base64url.
    let encodedHeader: String

    private static let marker = "bramble-login&auth="

    /// Creates a login from its parts.
    init(url: String, encodedHeader: String) { (self.url, self.encodedHeader) = (url, encodedHeader) }

    /// Splits a stored URL; nil if it has no credentials.
    init?(stored: String) {
        guard let range = stored.ranges(of: Self.marker).last else { return nil }
        (url, encodedHeader) = (String(stored[..<range.lowerBound].dropLast()), String(stored[range.upperBound...]))
        guard self.stored == stored else { return nil }
    }

    /// The value of the setting.
    var stored: String { url + (url.contains("?") ? "&" : "?") + Self.marker + encodedHeader }
}
