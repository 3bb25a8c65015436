import Wire

/// A statement about one node. Of two about the same node, the one that supersedes the other is right.
struct MemberRecord: Equatable, Sendable {
    /// The most accusers that a record names: the first and as many confirmations as are ever awaited.
    static let maxSuspecters = 8

    var session: Session
    var counter: UInt32
    var state: Member.State
    /// Who found a suspect silent; empty in any other state.
    var suspectedBy: [NodeID] = []
    /// Where the node is seen; nil when it speaks about itself, because the datagram's source says it better.
    var address: SocketAddress?
    var info: MemberInfo

    var node: NodeID { session.node }

    var incarnation: Incarnation { Incarnation(bootCounter: session.bootCounter, salt: session.salt, counter: counter) }

    /// Whether the others have forgotten the node, which is so only of one that is gone.
    var isForgotten: Bool { state == .left && info.isForgotten }

    /// The order is total, so everybody ends up with the same record, whatever came first.
    func supersedes(_ other: MemberRecord) -> Bool {
        (incarnation, state.rawValue, isForgotten ? 1 : 0)
            > (other.incarnation, other.state.rawValue, other.isForgotten ? 1 : 0)
    }
}

extension MemberRecord {
    private static let stateMask: UInt8 = 0x0F
    private static let addressFlag: UInt8 = 0x10
    /// The most bytes of a newer version's fields that are handed on; a record's length has to stay under 256. A version
    /// that knows nothing of keys takes their 17 bytes for such fields.
    private static let maxUnknownFieldsSize = 32

    /// The record behind its length of one byte.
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
        if let privacy = info.protectedPathsHash { writer.writeInteger(privacy) }
        if info.unknownFields.count <= Self.maxUnknownFieldsSize { writer.writeBytes(info.unknownFields) }
        return [UInt8(writer.bytes.count)] + writer.bytes
    }

    /// Reads a record and its length. Fields after those known here are kept as they are; a record of a state that only
    /// a newer version knows is passed over: nil.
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
        if body.readableBytes >= 4 { info.protectedPathsHash = try body.readInteger() }
        info.unknownFields = Array(body.readRemainingBytes())
    }

    /// Four accusers are a suspicion's whole case by default, and leave the record under 256 bytes.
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
