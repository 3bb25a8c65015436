public import HomeRecords
public import Wire

/// One call to the DNS provider.
public enum ProviderCall: Hashable, Sendable {
    /// Read the TXT values at the name's ``OwnerRecord/recordName(for:)``.
    case readTexts(name: String)
    /// Read the name's A and AAAA records.
    case readAddresses(name: String)
    /// Change the name's records in one transaction, if they still have the old values.
    case write(name: String, texts: Replacement<String>?, addresses: Replacement<IPAddress>?)
    /// Make this home's record sets and health checks in Route 53's own failover match the addresses.
    case updateRoute53(name: String, isPrimary: Bool, addresses: AddressPair)

    /// The values that a record set has, and those that it gets.
    public struct Replacement<Value: Hashable & Sendable>: Hashable, Sendable {
        /// The values that were read.
        public let old: [Value]
        /// The values to write.
        public let new: [Value]
    }

    /// The name that the call is about.
    public var name: String {
        switch self {
        case .readTexts(let name), .readAddresses(let name), .write(let name, _, _), .updateRoute53(let name, _, _):
            name
        }
    }

    /// The number of HTTP requests that the call takes at most providers. A write may be compared and read back.
    public var cost: Int {
        switch self {
        case .readTexts, .readAddresses: 1
        case .write(_, _, let addresses): addresses == nil ? 3 : 5
        case .updateRoute53: 6
        }
    }
}

/// The result of a ``ProviderCall``. Texts of errors are safe to print.
public enum ProviderResult: Hashable, Sendable {
    /// The TXT values that were read.
    case texts([String])
    /// The addresses that were read.
    case addresses([IPAddress])
    /// The change was made.
    case done
    /// Nothing was changed, because the records don't have the old values.
    case conflict
    /// The provider can't do this for the name, such as for a CNAME.
    case refused(String)
    /// The provider asks for a pause.
    case throttled(retryAfter: Duration)
    /// The provider doesn't accept the credentials.
    case badCredentials(String)
    /// The call failed. A change may have been made nevertheless.
    case failed(String)
}
