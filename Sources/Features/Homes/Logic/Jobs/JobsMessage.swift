public import HomeRecords
public import JobCoordination
public import Wire

/// What a home tells a linked one about jobs, first and after each change. Sending it shows that the home can run them.
public struct JobsMessage: Hashable, Sendable {
    /// The maximum number of states, which keeps a message within a link's limit.
    public static let maxStateCount = 200

    /// The full homes from which the sender has such a message, on a link that is up.
    public let linkedHomes: Set<HomeID>
    /// The states of the jobs, by key.
    public let states: [String: JobState]

    /// Creates a message.
    public init(linkedHomes: Set<HomeID>, states: [String: JobState]) {
        (self.linkedHomes, self.states) = (linkedHomes, states)
    }

    /// Decodes a message. Trailing bytes come from a later version and are ignored.
    public init(decoding bytes: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(bytes)
        var (homes, states) = (Set<HomeID>(), [String: JobState]())
        for _ in 0..<(try reader.readInteger(UInt8.self)) { homes.insert(HomeID(try reader.readInteger())) }
        let count = Int(try reader.readInteger(UInt16.self))
        guard count <= Self.maxStateCount else { throw .badValue }
        for _ in 0..<count {
            let key = try reader.readString()
            states[key] = try JobState(from: &reader)
        }
        self.init(linkedHomes: homes, states: states)
    }

    /// The bytes on the link.
    public var encoded: [UInt8] {
        var writer = ByteWriter()
        let homes = linkedHomes.sorted().prefix(Int(UInt8.max))
        writer.writeInteger(UInt8(homes.count))
        for home in homes { writer.writeInteger(home.value) }
        let entries = states.sorted { $0.key < $1.key }.prefix(Self.maxStateCount)
        writer.writeInteger(UInt16(entries.count))
        for (key, state) in entries {
            writer.writeString(key)
            state.write(to: &writer)
        }
        return writer.bytes
    }
}
