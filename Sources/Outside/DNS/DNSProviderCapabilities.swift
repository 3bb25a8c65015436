/// What a DNS provider can do, and how often.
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

    /// How a provider enforces `DNSChange.expected`.
    public enum Atomicity: Hashable, Sendable {
        /// Not at all. Changes are applied one by one, whatever the records hold.
        case unchecked
        /// The records are compared before the batch, and read back after it.
        case readBack
        /// Comparison and batch are one transaction.
        case compareAndSwap
    }

    /// How TXT records are stored.
    public var txt: TXTSupport
    /// How expected values are enforced.
    public var atomicity: Atomicity
    /// Whether A and AAAA records can be deleted. If not, such a change is skipped.
    public var canDeleteAddresses: Bool
    /// The lowest TTL, in seconds.
    public var minTTL: Int
    /// The time that the client leaves between two requests. A call can take several requests.
    public var minRequestInterval: Duration
    /// The time that the caller should leave between two changes of an address.
    public var minUpdateInterval: Duration

    /// Creates a description of a provider.
    public init(
        txt: TXTSupport, atomicity: Atomicity, canDeleteAddresses: Bool = true, minTTL: Int,
        minRequestInterval: Duration = .zero, minUpdateInterval: Duration = .zero
    ) {
        self.txt = txt
        self.atomicity = atomicity
        self.canDeleteAddresses = canDeleteAddresses
        self.minTTL = minTTL
        self.minRequestInterval = minRequestInterval
        self.minUpdateInterval = minUpdateInterval
    }
}
