extension ByteWriter {
    /// Writes a presence byte, followed by the value if there is one.
    public mutating func writeOptional<Value>(_ value: Value?, _ write: (inout ByteWriter, Value) -> Void) {
        writeInteger(UInt8(value == nil ? 0 : 1))
        if let value { write(&self, value) }
    }
}

extension ByteReader {
    /// Reads a presence byte, followed by the value if there is one.
    public mutating func readOptional<Value>(
        _ read: (inout ByteReader) throws(DecodeError) -> Value
    ) throws(DecodeError) -> Value? {
        switch try readInteger(UInt8.self) {
        case 0: return nil
        case 1: return try read(&self)
        default: throw .badValue
        }
    }

    /// Reads a 64-bit counter, rejecting values of 2^62 and above so that incrementing it cannot overflow.
    public mutating func readCounter() throws(DecodeError) -> UInt64 {
        let count = try readInteger(UInt64.self)
        guard count < 1 << 62 else { throw .badValue }
        return count
    }
}
