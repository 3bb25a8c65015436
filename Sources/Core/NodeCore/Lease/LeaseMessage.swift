internal import DHCP
internal import Wire

/// The message that replicates the lease record, and says whether the sender is searching for an address.
struct LeaseMessage: Hashable, Sendable {
    /// The progress of a search for an address.
    struct Search: Hashable, Sendable {
        /// The number of unanswered requests.
        var unanswered: UInt16
        /// Why the last offer was unusable.
        var offerProblem: DHCPLease.OfferError?
    }

    /// The lease record. On the wire, the lease carries its age instead of a timestamp, because clocks differ.
    var record: LeaseRecord
    /// The sender's search, if it is searching.
    var search: Search?
    /// False if the sender is an earlier version, which drops `prefersLeaseMAC`.
    var hasPreference = true

    private enum Flag {
        static let live: UInt8 = 1
        static let lease: UInt8 = 2
        static let search: UInt8 = 4
        static let prefersLeaseMAC: UInt8 = 8
        static let fromWiFi: UInt8 = 16
        static let hasPreference: UInt8 = 32
    }

    /// Encodes the message as kind, flags and body, with the lease's age measured at `now`.
    func encoded(at now: Instant) -> [UInt8] {
        var writer = ByteWriter(capacity: 96)
        writer.writeInteger(MessageKind.lease)
        let flags = [
            (record.isLive, Flag.live), (record.lease != nil, Flag.lease), (search != nil, Flag.search),
            (record.prefersLeaseMAC, Flag.prefersLeaseMAC), (record.isFromWiFi, Flag.fromWiFi),
            (hasPreference, Flag.hasPreference),
        ]
        writer.writeInteger(flags.filter(\.0).map(\.1).reduce(UInt8(0), |))
        writer.writeInteger(record.version)
        writer.writeBytes(record.identity.seed)
        if let lease = record.lease { Self.write(lease, at: now, with: &writer) }
        if let search {
            let (code, address) = Self.encodeOfferProblem(search.offerProblem)
            writer.writeInteger(search.unanswered)
            writer.writeInteger(code)
            writer.writeInteger(address)
        }
        return writer.bytes
    }

    /// Decodes a message of kind `lease`. Trailing bytes from newer versions are ignored.
    init(decoding payload: [UInt8], at now: Instant) throws(DecodeError) {
        var reader = ByteReader(payload.dropFirst())
        let flags = try reader.readInteger(UInt8.self)
        let version = try reader.readInteger(UInt64.self)
        guard let identity = LANIdentity(seed: Array(try reader.readBytes(LANIdentity.byteCount))) else {
            throw .badValue
        }
        let lease = flags & Flag.lease != 0 ? try Self.readLease(&reader, at: now) : nil
        // A record of the highest version could never be superseded.
        guard version < .max / 2 else { throw .badValue }
        record = LeaseRecord(version: version, identity: identity, lease: lease, isLive: flags & Flag.live != 0)
        record.prefersLeaseMAC = flags & Flag.prefersLeaseMAC != 0
        record.isFromWiFi = flags & Flag.fromWiFi != 0
        hasPreference = flags & Flag.hasPreference != 0
        guard flags & Flag.search != 0 else { return }
        let unanswered = try reader.readInteger(UInt16.self)
        search = Search(
            unanswered: unanswered,
            offerProblem: Self.decodeOfferProblem(try reader.readInteger(), try reader.readInteger()))
    }

    init(record: LeaseRecord, search: Search?) {
        self.record = record
        self.search = search
    }

    private static func write(_ lease: DHCPLease, at now: Instant, with writer: inout ByteWriter) {
        writer.writeInteger(lease.address)
        writer.writeInteger(lease.prefix ?? .max)
        writer.writeInteger(lease.router ?? 0)
        writer.writeInteger(lease.server)
        writer.writeBytes((lease.serverHardwareAddress + [0, 0, 0, 0, 0, 0]).prefix(6))
        for duration in [lease.duration, lease.renewalTime, lease.rebindingTime, lease.obtainedAt.duration(to: now)] {
            writer.writeInteger(UInt64(max(0, duration.wholeNanoseconds / 1_000_000)))
        }
    }

    private static func readLease(_ reader: inout ByteReader, at now: Instant) throws(DecodeError) -> DHCPLease {
        let address = try reader.readInteger(UInt32.self)
        let prefix = try reader.readInteger(UInt8.self)
        let router = try reader.readInteger(UInt32.self)
        let server = try reader.readInteger(UInt32.self)
        let serverMAC = Array(try reader.readBytes(6))
        func duration() throws(DecodeError) -> Duration {
            let milliseconds = try reader.readInteger(UInt64.self)
            guard milliseconds <= maxMilliseconds else { throw .badValue }
            return .milliseconds(milliseconds)
        }
        let (total, renewal, rebinding) = (try duration(), try duration(), try duration())
        let age = try duration()
        guard renewal <= rebinding, rebinding <= total, prefix <= 32 || prefix == .max else { throw .badValue }
        return DHCPLease(
            address: address, prefix: prefix <= 32 ? prefix : nil, router: router == 0 ? nil : router, server: server,
            serverHardwareAddress: serverMAC.allSatisfy { $0 == 0 } ? [] : serverMAC, duration: total,
            renewalTime: renewal,
            rebindingTime: rebinding, obtainedAt: now.advanced(by: .zero - age))
    }

    /// Longer than any lease: an infinite one has 2³² seconds.
    private static let maxMilliseconds: UInt64 = 1 << 43

    private static func encodeOfferProblem(_ offerProblem: DHCPLease.OfferError?) -> (UInt8, UInt32) {
        switch offerProblem {
        case nil: (0, 0)
        case .incomplete: (1, 0)
        case .outsideSubnet(let address): (2, address)
        case .usedByNode(let address): (3, address)
        case .withdrawn(let address): (4, address)
        }
    }

    private static func decodeOfferProblem(_ code: UInt8, _ address: UInt32) -> DHCPLease.OfferError? {
        switch code {
        case 1: .incomplete
        case 2: .outsideSubnet(address)
        case 3: .usedByNode(address)
        case 4: .withdrawn(address)
        default: nil
        }
    }
}
