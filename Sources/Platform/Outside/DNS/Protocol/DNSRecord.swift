public import Wire

/// A resource record in a DNS message (RFC 1035 §4.1.3).
public struct DNSRecord: Hashable, Sendable {
    /// A record's TYPE.
    public struct Kind: RawRepresentable, Hashable, Sendable {
        /// The number on the wire.
        public let rawValue: UInt16

        /// Creates a type from its number.
        public init(rawValue: UInt16) { self.rawValue = rawValue }

        /// The wire type of a record that Bramble writes.
        public init(_ type: DNSRecordType) { self = type == .a ? .a : type == .aaaa ? .aaaa : .txt }

        /// An IPv4 address.
        public static let a = Kind(rawValue: 1)
        /// A name server.
        public static let ns = Kind(rawValue: 2)
        /// An alias.
        public static let cname = Kind(rawValue: 5)
        /// The start of a zone.
        public static let soa = Kind(rawValue: 6)
        /// Text.
        public static let txt = Kind(rawValue: 16)
        /// An IPv6 address.
        public static let aaaa = Kind(rawValue: 28)
        static let tsig = Kind(rawValue: 250)
    }

    /// A record's RDATA.
    public enum Content: Hashable, Sendable {
        /// Of an A or AAAA record.
        case address(IPAddress)
        /// Of an NS or CNAME record.
        case name(String)
        /// Of a TXT record: its character strings.
        case text([[UInt8]])
        /// Of any other type, and the empty data of some records in an update.
        case opaque([UInt8])
    }

    /// The CLASS values. Updates give `none` and `any` special meanings (RFC 2136 §2.4, §2.5).
    enum Class {
        static let internet: UInt16 = 1
        static let none: UInt16 = 254
        static let any: UInt16 = 255
    }

    /// The owner's name, normalized. Unusual bytes are escaped as `\DDD`.
    public var name: String
    /// The type.
    public var kind: Kind
    var recordClass = Class.internet
    /// The time to live, in seconds.
    public var ttl: UInt32 = 0
    /// The data.
    public var content = Content.opaque([])

    /// The address, name or joined text; nil for other types. Escape a text before it is shown.
    public var value: String? {
        switch content {
        case .address(let address): address.description
        case .name(let name): name
        case .text(let strings): String(decoding: strings.joined(), as: UTF8.self)
        case .opaque: nil
        }
    }
}

extension DNSRecord.Content {
    /// The data for a value of a `DNSRecordSet`.
    init(_ value: String, type: DNSRecordType) {
        if type != .txt, let address = IPAddress(value) {
            self = .address(address)
        } else {
            self = .text(TXTFormat.characterStrings(of: value))
        }
    }
}
