/// Why a DNS provider didn't do what was asked. The texts are printable ASCII and contain no credentials.
public enum DNSProviderError: Error, Hashable, Sendable, CustomStringConvertible {
    /// A record set doesn't have the expected values: somebody else changed it. Read it again.
    case conflict
    /// The provider's rate limit was reached. Send nothing for this long.
    case throttled(retryAfter: Duration)
    /// The credentials are wrong, lack a permission, or are blocked. Retrying doesn't help.
    case badCredentials(String)
    /// The request can't succeed as it is: no such zone, an unsupported type.
    case refused(String)
    /// The name is an alias, so it can have no other records.
    case cname(at: String, target: String?)
    /// A network or server failure. A change may have been applied nevertheless. Retry with backoff.
    case transient(String)

    /// What happened, as a clause without a final period.
    public var description: String {
        switch self {
        case .conflict: "somebody else changed the record at the same time"
        case .throttled(let delay): "the DNS provider asks for a pause of \(max(1, delay.components.seconds)) s"
        case .badCredentials(let reason), .refused(let reason), .transient(let reason): reason
        case .cname(let name, _):
            "\(name) is a CNAME record, which Bramble doesn't change. Delete it at the DNS provider"
        }
    }

    /// Whether the request can't succeed for this name, though others may.
    public var isRefusal: Bool {
        switch self {
        case .refused, .cname: true
        default: false
        }
    }
}
