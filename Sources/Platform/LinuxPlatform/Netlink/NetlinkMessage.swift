internal import CLinux

/// A netlink message from the kernel: host byte order, fields aligned to four bytes.
struct NetlinkMessage {
    let type: UInt16
    let sequence: UInt32
    /// The port ID (nlmsg_pid) of the socket whose request caused this message; 0 for the kernel itself.
    var portID: UInt32 = 0
    let payload: ArraySlice<UInt8>

    /// Splits a buffer into messages, ignoring malformed trailing bytes.
    static func parseAll(in buffer: [UInt8]) -> [NetlinkMessage] {
        var remaining = buffer[...]
        var messages: [NetlinkMessage] = []
        while let length = remaining.hostInteger(UInt32.self, at: 0).map(Int.init), length >= 16,
            length <= remaining.count
        {
            guard let type = remaining.hostInteger(UInt16.self, at: 4),
                let sequence = remaining.hostInteger(UInt32.self, at: 8),
                let portID = remaining.hostInteger(UInt32.self, at: 12)
            else { break }
            let payload = remaining.dropFirst(16).prefix(length - 16)
            messages.append(NetlinkMessage(type: type, sequence: sequence, portID: portID, payload: payload))
            remaining = remaining.dropFirst(aligned(length))
        }
        return messages
    }

    /// Parses the attributes after a fixed header of `size` bytes.
    func attributes(after size: Int) -> [UInt16: ArraySlice<UInt8>] {
        payload.dropFirst(NetlinkMessage.aligned(size)).netlinkAttributes
    }

    static func aligned(_ length: Int) -> Int { (length + 3) & ~3 }
}

/// Netlink marks nested and byte-swapped attributes in the two top bits of their type.
private let attributeTypeMask: UInt16 = 0x3FFF

extension ArraySlice<UInt8> {
    /// Reads an integer in host byte order at `offset`; nil if the slice is too short.
    func hostInteger<Integer: FixedWidthInteger>(_ type: Integer.Type, at offset: Int) -> Integer? {
        let size = Integer.bitWidth / 8
        guard offset >= 0, count >= offset + size else { return nil }
        var value: Integer = 0
        let bytes = dropFirst(offset).prefix(size)
        Swift.withUnsafeMutableBytes(of: &value) { $0.copyBytes(from: bytes) }
        return value
    }

    /// Parses these bytes as a list of attributes. If a type repeats, the last one wins.
    var netlinkAttributes: [UInt16: ArraySlice<UInt8>] {
        var remaining = self
        var attributes: [UInt16: ArraySlice<UInt8>] = [:]
        while let length = remaining.hostInteger(UInt16.self, at: 0).map(Int.init), length >= 4,
            length <= remaining.count
        {
            guard let type = remaining.hostInteger(UInt16.self, at: 2) else { break }
            attributes[type & attributeTypeMask] = remaining.dropFirst(4).prefix(length - 4)
            remaining = remaining.dropFirst(NetlinkMessage.aligned(length))
        }
        return attributes
    }

    /// The bytes before the first NUL, as text.
    var nullTerminatedString: String { String(decoding: prefix { $0 != 0 }, as: UTF8.self) }
}

/// Encodes an attribute value in host byte order.
func hostBytes(_ value: UInt32) -> [UInt8] { withUnsafeBytes(of: value) { Array($0) } }

/// Builds one netlink request.
struct NetlinkRequest {
    private var body: [UInt8] = []
    private let type: UInt16
    private let flags: UInt16

    init(type: Int32, flags: Int32) {
        self.type = UInt16(truncatingIfNeeded: type)
        self.flags = UInt16(truncatingIfNeeded: flags | NLM_F_REQUEST)
    }

    /// Creates a request to a netfilter subsystem, with its struct nfgenmsg.
    init(netfilterSubsystem subsystem: Int32, command: Int32, flags: Int32, resource: UInt16 = 0) {
        self.init(type: subsystem << 8 | command, flags: flags)
        append(UInt16(0))
        append(resource.bigEndian)
    }

    /// Appends an integer in host byte order.
    mutating func append(_ value: some FixedWidthInteger) {
        withUnsafeBytes(of: value) { body.append(contentsOf: $0) }
    }

    /// Appends an attribute, padded to four bytes.
    mutating func appendAttribute(_ type: Int, _ value: [UInt8]) {
        append(UInt16(4 + value.count))
        append(UInt16(truncatingIfNeeded: type))
        body += value
        while body.count % 4 != 0 { body.append(0) }
    }

    /// The body without a message header, for use as the value of a nested attribute.
    var attributes: [UInt8] { body }

    /// The message with its header.
    func encoded(sequence: UInt32) -> [UInt8] {
        var header = NetlinkRequest(type: 0, flags: 0)
        header.append(UInt32(16 + body.count))
        header.append(type)
        header.append(flags)
        header.append(sequence)
        header.append(UInt32(0))
        return header.body + body
    }
}
