public import HomeRecords
public import Wire

/// What a home tells the others over the link: its addresses, its state, and the results of its probes.
public struct FailoverReport: Hashable, Sendable {
    /// Whether an address answers a home's probes.
    struct Observation: Hashable, Sendable {
        let target: ProbeTarget
        let works: Bool
    }

    /// The max number of observations: one for each other home, the record's address, and a challenger's.
    static let maxObservationCount = HomeList.maxCount + 1

    /// The home's public addresses.
    public internal(set) var addresses = AddressPair()
    /// Whether a node of the home can serve visitors.
    var canServe = false
    /// Whether the home would take the names over.
    var isEligible = false
    /// Whether the home has the names.
    var isOwner = false
    /// The name whose owner record the home follows; empty if there is none.
    var witnessName = ""
    /// A checksum of that record. It tells the others when to read it again.
    var revision: UInt64 = 0
    /// The preferred home that the owner asks to take the names.
    var successor: HomeID?
    var observations: [Observation] = []

    init() {}

    /// Whether the home's probes of a target work; nil if it doesn't know.
    func observation(of target: ProbeTarget) -> Bool? {
        observations.first { $0.target.address == target.address && ($0.target.home ?? target.home) == target.home }?
            .works
    }

    /// The bytes for the link.
    public var encoded: [UInt8] {
        var writer = ByteWriter()
        writer.writeInteger(UInt8(addresses.all.count))
        for address in addresses.all { writer.writeSocketAddress(SocketAddress(ip: address, port: 0)) }
        writer.writeBytes([canServe, isEligible, isOwner].map { $0 ? 1 : 0 })
        writer.writeString(witnessName)
        writer.writeInteger(revision)
        writer.writeOptional(successor) { $0.writeInteger($1.value) }
        writer.writeInteger(UInt8(min(observations.count, Self.maxObservationCount)))
        for observation in observations.prefix(Self.maxObservationCount) {
            writer.writeOptional(observation.target.home) { $0.writeInteger($1.value) }
            writer.writeSocketAddress(SocketAddress(ip: observation.target.address, port: 0))
            writer.writeBytes([observation.works ? 1 : 0])
        }
        return writer.bytes
    }

    /// Decodes a report. Trailing bytes come from a newer version and are ignored.
    public init(decoding bytes: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(bytes)
        func flag() throws(DecodeError) -> Bool { try reader.readInteger(UInt8.self) != 0 }
        func home() throws(DecodeError) -> HomeID? {
            try reader.readOptional { (reader) throws(DecodeError) in HomeID(try reader.readInteger()) }
        }
        func count(max: Int) throws(DecodeError) -> Int {
            let count = Int(try reader.readInteger(UInt8.self))
            guard count <= max else { throw .badValue }
            return count
        }
        var list: [IPAddress] = []
        for _ in 0..<(try count(max: 2)) { list.append(try reader.readSocketAddress().ip) }
        addresses = AddressPair(list)
        (canServe, isEligible, isOwner) = (try flag(), try flag(), try flag())
        (witnessName, revision) = (try reader.readString(), try reader.readInteger())
        successor = try home()
        for _ in 0..<(try count(max: Self.maxObservationCount)) {
            let target = ProbeTarget(home: try home(), address: try reader.readSocketAddress().ip)
            observations.append(Observation(target: target, works: try flag()))
        }
    }
}
