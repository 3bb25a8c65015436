/// Why bytes could not be decoded. Decoding has no side effects, so an error needs no cleanup.
public enum DecodeError: Error, Hashable, Sendable {
    /// The bytes end before the value does.
    case truncated
    /// Bytes are left over after the value.
    case trailingBytes
    /// A field has a value that the format does not allow.
    case badValue
}

/// Reads big-endian values from untrusted bytes. Every read is bounds-checked.
public struct ByteReader: Sendable {
    @usableFromInline var unread: ArraySlice<UInt8>

    /// A reader at the start of `bytes`.
    public init(_ bytes: [UInt8]) { unread = bytes[...] }

    /// A reader at the start of `bytes`.
    public init(_ bytes: ArraySlice<UInt8>) { unread = bytes }

    /// The number of unread bytes.
    public var readableBytes: Int { unread.count }

    /// Reads one unsigned integer in network order.
    @inlinable public mutating func readInteger<Integer: FixedWidthInteger & UnsignedInteger>(
        _ type: Integer.Type = Integer.self
    ) throws(DecodeError) -> Integer {
        let count = Integer.bitWidth / 8
        guard count <= unread.count else { throw .truncated }
        var value: Integer = 0
        for index in unread.startIndex..<unread.startIndex + count { value = value << 8 | Integer(unread[index]) }
        unread = unread[(unread.startIndex + count)...]
        return value
    }

    /// Reads `count` bytes.
    public mutating func readBytes(_ count: Int) throws(DecodeError) -> ArraySlice<UInt8> {
        guard count >= 0, count <= unread.count else { throw .truncated }
        defer { unread = unread.dropFirst(count) }
        return unread.prefix(count)
    }

    /// Reads all remaining bytes.
    public mutating func readRemainingBytes() -> ArraySlice<UInt8> {
        defer { unread = unread.suffix(0) }
        return unread
    }

    /// Reads a node ID.
    public mutating func readNodeID() throws(DecodeError) -> NodeID {
        NodeID(high: try readInteger(), low: try readInteger())
    }

    /// Reads an address as `ByteWriter` writes it: a length of 4 or 16, the bytes, the port.
    public mutating func readSocketAddress() throws(DecodeError) -> SocketAddress {
        let length = try readInteger(UInt8.self)
        guard let ip = IPAddress(bytes: Array(try readBytes(Int(length)))) else { throw .badValue }
        return SocketAddress(ip: ip, port: try readInteger())
    }

    /// Reads a string with a one-byte length prefix. Throws `badValue` for invalid UTF-8.
    public mutating func readString() throws(DecodeError) -> String {
        let length = try readInteger(UInt8.self)
        guard let text = String(validating: try readBytes(Int(length)), as: UTF8.self) else { throw .badValue }
        return text
    }

    /// Throws `trailingBytes` unless all bytes have been read.
    public func expectEnd() throws(DecodeError) {
        guard unread.isEmpty else { throw .trailingBytes }
    }
}
