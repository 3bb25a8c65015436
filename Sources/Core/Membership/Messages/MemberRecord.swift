import Wire

/// A membership update about one node. Of two records about the same node, the one that supersedes the other wins.
struct MemberRecord: Equatable, Sendable {
    /// The maximum size of `suspectedBy`: the first suspecter plus the most confirmations that are ever expected.
    static let maxSuspecters = 8

    var session: Session
    /// The counter part of `incarnation`.
    var counter: UInt32
    var state: Member.State
    /// The nodes whose probes of this node failed; empty unless the state is suspect.
    var suspectedBy: [NodeID] = []
    /// The node's address. Nil in a node's record about itself, where the datagram's source address is more reliable.
    var address: SocketAddress?
    var info: MemberInfo

    var node: NodeID { session.node }

    var incarnation: Incarnation { Incarnation(bootCounter: session.bootCounter, salt: session.salt, counter: counter) }

    /// Whether this is the tombstone of a forgotten node. Applies only in the state `left`.
    var isForgotten: Bool { state == .left && info.isForgotten }

    /// Whether this record overrides `other`. The order is total, so all nodes converge regardless of arrival order.
    func supersedes(_ other: MemberRecord) -> Bool {
        (incarnation, state.rawValue, isForgotten ? 1 : 0)
            > (other.incarnation, other.state.rawValue, other.isForgotten ? 1 : 0)
    }
}

extension MemberRecord {
    private static let stateMask: UInt8 = 0x0F
    private static let addressFlag: UInt8 = 0x10
    /// The maximum size of forwarded unknown fields, since a record must stay under 256 bytes. A version without key
    /// rotation treats the 17 bytes of key state as such fields.
    private static let maxUnknownFieldsSize = 32

    /// The encoded record, with a one-byte length prefix.
    var encoded: [UInt8] {
        var writer = ByteWriter(capacity: 128)
        writer.writeNodeID(session.node)
        writer.writeInteger(session.bootCounter)
        writer.writeInteger(session.salt)
        writer.writeInteger(counter)
        writer.writeInteger(state.rawValue | (address == nil ? 0 : Self.addressFlag))
        if let address { writer.writeSocketAddress(address) }
        if state == .suspect { write(suspectedBy.prefix(Self.maxEncodedSuspecters), to: &writer) }
        writer.writeInteger(info.httpPort)
        writer.writeInteger(info.flags)
        writer.writeInteger(info.release)
        writer.writeString(info.wireName)
        if let keys = info.keys { writer.writeKeyState(keys) }
        if info.extendedFlags != nil || info.protectedPathsHash != nil { writer.writeInteger(info.extendedFlags ?? 0) }
        if let hash = info.protectedPathsHash {
            writer.writeInteger(hash)
            if let capabilities = info.capabilities { writer.writeInteger(capabilities) }
        }
        if info.unknownFields.count <= Self.maxUnknownFieldsSize { writer.writeBytes(info.unknownFields) }
        return [UInt8(writer.bytes.count)] + writer.bytes
    }

    /// Reads a length-prefixed record and preserves unknown trailing fields. Returns nil for an unknown member state.
    init?(from reader: inout ByteReader) throws(DecodeError) {
        let length = try reader.readInteger(UInt8.self)
        var body = ByteReader(try reader.readBytes(Int(length)))
        session = Session(
            node: try body.readNodeID(), bootCounter: try body.readInteger(), salt: try body.readInteger())
        counter = try body.readInteger()
        let bits = try body.readInteger(UInt8.self)
        guard let state = Member.State(rawValue: bits & Self.stateMask) else { return nil }
        self.state = state
        if bits & Self.addressFlag != 0 { address = try body.readSocketAddress() }
        if state == .suspect { suspectedBy = try Self.readSuspecters(from: &body) }
        let port = try body.readInteger(UInt16.self)
        let flags = try body.readInteger(UInt16.self)
        let release = try body.readInteger(UInt64.self)
        info = MemberInfo(name: try body.readString(), httpPort: port, release: release, flags: flags)
        if body.readableBytes >= MemberKeyState.byteCount { info.keys = try body.readKeyState() }
        if body.readableBytes > 0 { info.extendedFlags = try body.readInteger(UInt8.self) }
        if body.readableBytes >= 4 {
            info.protectedPathsHash = try body.readInteger()
            if body.readableBytes > 0 { info.capabilities = try body.readInteger(UInt8.self) }
        }
        info.unknownFields = Array(body.readRemainingBytes())
    }

    /// Four suspecters fully confirm a suspicion by default, and keep the record under 256 bytes.
    private static let maxEncodedSuspecters = 4

    private func write(_ suspectedBy: ArraySlice<NodeID>, to writer: inout ByteWriter) {
        writer.writeInteger(UInt8(suspectedBy.count))
        for suspecter in suspectedBy { writer.writeNodeID(suspecter) }
    }

    private static func readSuspecters(from body: inout ByteReader) throws(DecodeError) -> [NodeID] {
        let count = try body.readInteger(UInt8.self)
        guard count <= maxSuspecters else { throw .badValue }
        var suspectedBy: [NodeID] = []
        for _ in 0..<count { suspectedBy.append(try body.readNodeID()) }
        return suspectedBy
    }
}
