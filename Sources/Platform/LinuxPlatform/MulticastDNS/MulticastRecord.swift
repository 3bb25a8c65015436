public import Wire

/// The name and type that identify a set of mDNS records.
public struct MulticastRecordKey: Hashable, Sendable {
    /// The DNS record types that Bramble uses.
    public enum Kind: UInt16, Hashable, Sendable {
        /// An IPv4 address (RFC 1035 §3.4.1).
        case a = 1
        /// A pointer to another name (RFC 1035 §3.3.12).
        case ptr = 12
        /// A service's key/value attributes (RFC 6763 §6).
        case txt = 16
        /// An IPv6 address (RFC 3596 §2.1).
        case aaaa = 28
        /// A service's host and port (RFC 2782).
        case srv = 33
    }

    /// The fully qualified name, without a trailing dot.
    public let name: String
    /// The record type.
    public let kind: Kind

    /// Creates a key from a name and a record type.
    public init(_ name: String, _ kind: Kind) {
        self.name = name
        self.kind = kind
    }
}

/// An mDNS record that this node publishes.
public struct MulticastRecord: Hashable, Sendable {
    /// The record's name and type.
    public let key: MulticastRecordKey
    /// How long other hosts may cache the record, in seconds.
    public let ttl: UInt32
    /// The RDATA in wire format (RFC 1035 §3.3), without name compression.
    public let data: [UInt8]
    /// The index of the interface to publish on.
    public let interface: UInt32

    /// RFC 6762 §10: records that contain a host name or address have a TTL of two minutes, others of 75 minutes.
    private static let hostRecordTTL: UInt32 = 120
    private static let defaultTTL: UInt32 = 4500

    /// Creates an A or AAAA record.
    public static func address(_ ip: IPAddress, of name: String, on interface: UInt32) -> MulticastRecord {
        let key = MulticastRecordKey(name, ip.isIPv4 ? .a : .aaaa)
        return MulticastRecord(key: key, ttl: hostRecordTTL, data: ip.bytes, interface: interface)
    }

    /// Creates the DNS-SD records (RFC 6763 §4, §5, §6 and §9) for an `_http._tcp` service instance named `label`.
    public static func httpService(
        _ label: String, at host: String, port: UInt16, on interface: UInt32
    ) -> [MulticastRecord] {
        let serviceType = "_http._tcp.local"
        let instance = "\(label).\(serviceType)"
        let srvHeader: [UInt8] = [0, 0, 0, 0, UInt8(port >> 8), UInt8(port & 0xFF)]
        let contents: [(MulticastRecordKey, UInt32, [UInt8])] = [
            (MulticastRecordKey(instance, .srv), hostRecordTTL, srvHeader + encodeName(host)),
            (MulticastRecordKey(instance, .txt), defaultTTL, [0]),
            (MulticastRecordKey(serviceType, .ptr), defaultTTL, encodeName(instance)),
            (MulticastRecordKey("_services._dns-sd._udp.local", .ptr), defaultTTL, encodeName(serviceType)),
        ]
        return contents.map { MulticastRecord(key: $0, ttl: $1, data: $2, interface: interface) }
    }

    /// Encodes a name as length-prefixed labels. The labels must be short and need no escaping.
    static func encodeName(_ name: String) -> [UInt8] {
        name.split(separator: ".").flatMap { [UInt8(truncatingIfNeeded: $0.utf8.count)] + Array($0.utf8) } + [0]
    }
}

/// A record from any host on the LAN, including this one, as received on one interface over one IP version.
public struct DiscoveredRecord: Hashable, Sendable {
    /// The name and type that were browsed for.
    public let key: MulticastRecordKey
    /// The RDATA in wire format.
    public let data: [UInt8]
    /// The index of the receiving interface.
    public let interface: Int32
    /// The IP version that the record arrived over, as an AvahiProtocol value.
    public let ipProtocol: Int32

    /// Creates a discovered record.
    public init(key: MulticastRecordKey, data: [UInt8], interface: Int32, ipProtocol: Int32) {
        self.key = key
        self.data = data
        self.interface = interface
        self.ipProtocol = ipProtocol
    }

    /// The address of a well-formed A or AAAA record, otherwise nil. IPv4-mapped addresses are converted to IPv4.
    public var address: IPAddress? {
        switch key.kind {
        case .a where data.count == 4, .aaaa where data.count == 16: IPAddress(bytes: data)?.unmapped
        default: nil
        }
    }

    /// Whether this is an SRV record whose target is `host`.
    public func points(to host: String) -> Bool {
        let lower = data.dropFirst(6).map { (65...90).contains($0) ? $0 + 32 : $0 }
        return key.kind == .srv && lower == MulticastRecord.encodeName(host)
    }
}
