internal import Releases
internal import Wire

extension ByteWriter {
    mutating func edition(_ edition: Edition) {
        writeInteger(edition.number)
        writeNodeID(edition.publisher)
        writeBytes(edition.release.bytes)
    }

    mutating func publishedRelease(_ release: PublishedRelease) {
        edition(release.edition)
        writeInteger(release.time)
        writeInteger(release.files)
        writeInteger(release.bytes)
        writeString(release.origin)
    }

    /// Writes a presence byte, followed by the value if there is one.
    mutating func optional<Value>(_ value: Value?, _ write: (inout ByteWriter, Value) -> Void) {
        writeInteger(UInt8(value == nil ? 0 : 1))
        if let value { write(&self, value) }
    }
}

extension ByteReader {
    mutating func releaseID() throws(DecodeError) -> ReleaseID {
        guard let id = ReleaseID(bytes: Array(try readBytes(32))) else { throw .badValue }
        return id
    }

    mutating func edition() throws(DecodeError) -> Edition {
        Edition(number: try counter(), publisher: try readNodeID(), release: try releaseID())
    }

    /// Reads a counter, rejecting values of 2^62 and above so that incrementing it cannot overflow.
    mutating func counter() throws(DecodeError) -> UInt64 {
        let count = try readInteger(UInt64.self)
        guard count < 1 << 62 else { throw .badValue }
        return count
    }

    mutating func publishedRelease() throws(DecodeError) -> PublishedRelease {
        PublishedRelease(
            try edition(), time: try readInteger(), files: try readInteger(), bytes: try readInteger(),
            origin: try readString())
    }

    mutating func optional<Value>(
        _ read: (inout ByteReader) throws(DecodeError) -> Value
    ) throws(DecodeError) -> Value? {
        switch try readInteger(UInt8.self) {
        case 0: return nil
        case 1: return try read(&self)
        default: throw .badValue
        }
    }
}
