/// What a DNS provider can do.
public struct DNSProviderCapabilities: Hashable, Sendable {
    /// How a provider stores TXT records.
    public enum TXTSupport: Hashable, Sendable {
        /// Not at all.
        case unsupported
        /// One value for a domain, which is also served for every name below it.
        case singleValue
        /// Any number of values at any name.
        case full
    }

    /// How TXT records are stored.
    public var txt: TXTSupport
    /// The lowest TTL, in seconds.
    public var minTTL: Int

    /// Creates a description of a provider.
    public init(txt: TXTSupport, minTTL: Int) { (self.txt, self.minTTL) = (txt, minTTL) }
}
