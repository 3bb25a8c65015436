/// Writes big-endian values; the counterpart of `ByteReader`.
public struct ByteWriter: Sendable {
    @usableFromInline var storage: [UInt8] = []

    /// Creates an empty writer and reserves `capacity` bytes.
    public init(capacity: Int = 64) { storage.reserveCapacity(capacity) }

    /// The bytes written so far.
    public var bytes: [UInt8] { storage }

    /// Writes an integer in network order.
    @inlinable public mutating func writeInteger<Integer: FixedWidthInteger & UnsignedInteger>(_ value: Integer) {
        withUnsafeBytes(of: value.bigEndian) { storage.append(contentsOf: $0) }
    }

    /// Writes raw bytes, without a length prefix.
    @inlinable public mutating func writeBytes(_ newBytes: some Sequence<UInt8>) {
        storage.append(contentsOf: newBytes)
    }

    /// Writes a node ID: 16 bytes.
    public mutating func writeNodeID(_ id: NodeID) {
        writeInteger(id.high)
        writeInteger(id.low)
    }

    /// Writes an address: a length of 4 or 16, the bytes, the port. The interface index is local and is omitted.
    public mutating func writeSocketAddress(_ address: SocketAddress) {
        let ip = address.ip.bytes
        writeInteger(UInt8(ip.count))
        writeBytes(ip)
        writeInteger(address.port)
    }

    /// Writes a string as UTF-8 with a one-byte length prefix, truncated to 255 bytes at a character boundary.
    public mutating func writeString(_ text: String) {
        var truncated = text[...]
        while truncated.utf8.count > 255 { truncated = truncated.dropLast() }
        writeInteger(UInt8(truncated.utf8.count))
        writeBytes(truncated.utf8)
    }
}
