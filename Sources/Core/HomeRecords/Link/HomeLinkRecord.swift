public import ClusterState
public import Wire

/// The state of the link to one home, as a shared record, so that every node can show it. The worker only writes it when
/// it changes.
public struct HomeLinkRecord: RecordValue {
    /// The first word of the records' names.
    public static let kind = "home-link"
    /// The value fits into one record.
    public static let isMultipart = false

    /// Whether the link is up.
    public var isReachable: Bool
    /// Since when, in seconds since 1970; 0 if the worker's clock wasn't set.
    public var since: UInt64
    /// Why the link is down, in at most 255 bytes; empty if that isn't known.
    public var problem = ""
    /// The public addresses that the home last reported, with their ports. A new worker dials them too.
    public var reportedAddresses: [HomeAddress] = []
    /// The public address from which the home last connected, if it accepts links itself. It is dialed last.
    public var seenAddresses: [HomeAddress] = []

    /// Creates a record.
    public init(isReachable: Bool, since: UInt64) { (self.isReachable, self.since) = (isReachable, since) }

    /// Decodes a record.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        (isReachable, since) = (try reader.readInteger(UInt8.self) != 0, try reader.readCounter())
        (problem, reportedAddresses) = (try reader.readString(), try reader.readAddresses())
        seenAddresses = try reader.readAddresses()
    }

    /// Encodes the record.
    public func write(to writer: inout ByteWriter) {
        writer.writeInteger(UInt8(isReachable ? 1 : 0))
        writer.writeInteger(since)
        writer.writeString(problem)
        writer.writeAddresses(reportedAddresses)
        writer.writeAddresses(seenAddresses)
    }
}

/// The release that a home last reported, as a shared record for `status`.
public struct HomeRelease: RecordValue {
    /// The first word of the records' names.
    public static let kind = "home-release"
    /// The value fits into one record.
    public static let isMultipart = false

    /// How `status` names the release, in at most 255 bytes.
    public let label: String
    /// The home that has reported it and passes changes on, if there is no direct link.
    public let relay: HomeID?

    /// Creates a record.
    public init(label: String, relay: HomeID? = nil) { (self.label, self.relay) = (label, relay) }

    /// Decodes a record.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        label = try reader.readString()
        relay = reader.readableBytes == 0 ? nil : HomeID(try reader.readInteger())
    }

    /// Encodes the record.
    public func write(to writer: inout ByteWriter) {
        writer.writeString(label)
        if let relay { writer.writeInteger(relay.value) }
    }
}

extension RecordKey<HomeLinkRecord> {
    /// The key of the link to a home.
    public static func link(to home: HomeID) -> Self { Self("\(home)") }
}

extension RecordKey<HomeRelease> {
    /// The key of a home's release. This home has one too.
    public static func release(of home: HomeID) -> Self { Self("\(home)") }
}
