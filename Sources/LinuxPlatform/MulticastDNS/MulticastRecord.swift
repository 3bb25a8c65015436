public import Wire

/// Which records of multicast DNS are meant: a name and a type.
public struct MulticastRecordKey: Hashable, Sendable {
    /// The types that are used here.
    public enum Kind: UInt16, Hashable, Sendable {
        /// An IPv4 address (RFC 1035 §3.4.1).
        case a = 1
        /// The name of something that a name stands for (RFC 1035 §3.3.12).
        case ptr = 12
        /// What there is to say of a service (RFC 6763 §6).
        case txt = 16
        /// An IPv6 address (RFC 3596 §2.1).
        case aaaa = 28
        /// A service's host and port (RFC 2782).
        case srv = 33
    }

    /// The whole name, without a dot at its end.
    public let name: String
    /// The type.
    public let kind: Kind

    /// The records of this type that this name has.
    public init(_ name: String, _ kind: Kind) {
        self.name = name
        self.kind = kind
    }
}

/// A record of multicast DNS that this node says.
public struct MulticastRecord: Hashable, Sendable {
    /// Its name and type.
    public let key: MulticastRecordKey
    /// How many seconds others may remember it.
    public let ttl: UInt32
    /// Its content as on the wire (RFC 1035 §3.3), names uncompressed.
    public let data: [UInt8]
    /// The interface on whose network it is said.
    public let interface: UInt32

    /// RFC 6762 §10: records with a host's name or address in them are remembered for two minutes, others longer.
    private static let hostRecordTTL: UInt32 = 120
    private static let defaultTTL: UInt32 = 4500

    /// That a name has an address.
    public static func address(_ ip: IPAddress, of name: String, on interface: UInt32) -> MulticastRecord {
        let key = MulticastRecordKey(name, ip.isIPv4 ? .a : .aaaa)
        return MulticastRecord(key: key, ttl: hostRecordTTL, data: ip.bytes, interface: interface)
    }

    /// That a web server is at a port of a host: the records of DNS-SD (RFC 6763 §4, §5, §6 and §9) for a service `label`
    /// of the type `_http._tcp`.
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

    /// A name as on the wire: each label behind its length. For names of short labels that need no escapes.
    static func encodeName(_ name: String) -> [UInt8] {
        name.split(separator: ".").flatMap { [UInt8(truncatingIfNeeded: $0.utf8.count)] + Array($0.utf8) } + [0]
    }
}

/// A record that somebody on the LAN says, this machine included, as it was heard on one interface by one IP version.
public struct DiscoveredRecord: Hashable, Sendable {
    /// Its name, as it was asked for, and its type.
    public let key: MulticastRecordKey
    /// Its content, as on the wire.
    public let data: [UInt8]
    /// The interface that it was heard on.
    public let interface: Int32
    /// Avahi's number of the IP version that it was heard by.
    public let ipProtocol: Int32

    /// A record that was heard.
    public init(key: MulticastRecordKey, data: [UInt8], interface: Int32, ipProtocol: Int32) {
        self.key = key
        self.data = data
        self.interface = interface
        self.ipProtocol = ipProtocol
    }

    /// The address that it names, if it is a sound record of an address: an IPv4 one in either of its forms.
    public var address: IPAddress? {
        switch key.kind {
        case .a where data.count == 4, .aaaa where data.count == 16: IPAddress(bytes: data)?.unmapped
        default: nil
        }
    }

    /// Whether it says that a service is at the host of this name.
    public func points(to host: String) -> Bool {
        let lower = data.dropFirst(6).map { (65...90).contains($0) ? $0 + 32 : $0 }
        return key.kind == .srv && lower == MulticastRecord.encodeName(host)
    }
}
