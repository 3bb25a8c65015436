/// The headers that are believed from a tunnel's connector, because its far end always overwrites them.
public struct ConnectorTrust: Hashable, Sendable {
    /// A header with the visitor's address.
    public enum AddressHeader: Hashable, Sendable {
        /// `CF-Connecting-IP`
        case cfConnectingIP
        /// `X-Real-IP`
        case realIP
        /// The last entry of `X-Forwarded-For`.
        case forwardedFor
    }

    /// The header with the visitor's address; nil if none is believed.
    public var addressHeader: AddressHeader?
    /// Whether `X-Forwarded-Proto` is believed.
    public var includesScheme: Bool

    /// Creates a trust level. By default, no header is believed.
    public init(addressHeader: AddressHeader? = nil, includesScheme: Bool = false) {
        (self.addressHeader, self.includesScheme) = (addressHeader, includesScheme)
    }
}
