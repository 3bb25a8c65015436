internal import Wire

extension String {
    /// Returns the text as a record stores it: at most `limit` bytes, cut at a character boundary.
    func clipped(to limit: Int = 255) -> String {
        var text = prefix(limit)
        while text.utf8.count > limit { text = text.dropLast() }
        return String(text)
    }
}

extension ByteWriter {
    mutating func writeFlag(_ flag: Bool) { writeInteger(UInt8(flag ? 1 : 0)) }

    mutating func writeVersion(_ version: SystemVersion?) { writeOptional(version) { $0.writeString($1.text) } }

    /// Writes a one-byte count and the elements.
    mutating func writeList<Element>(_ list: [Element], _ write: (inout ByteWriter, Element) -> Void) {
        writeInteger(UInt8(clamping: list.count))
        for element in list.prefix(Int(UInt8.max)) { write(&self, element) }
    }
}

extension ByteReader {
    mutating func readFlag() throws(DecodeError) -> Bool { try readInteger(UInt8.self) != 0 }

    mutating func readVersion() throws(DecodeError) -> SystemVersion? { try readOptional(SystemVersion.init(from:)) }

    mutating func readCase<Value: RawRepresentable<UInt8>>() throws(DecodeError) -> Value {
        guard let value = Value(rawValue: try readInteger()) else { throw .badValue }
        return value
    }

    mutating func readList<Element>(limit: Int, _ read: (inout ByteReader) throws(DecodeError) -> Element)
        throws(DecodeError) -> [Element]
    {
        let count = Int(try readInteger(UInt8.self))
        guard count <= limit else { throw .badValue }
        var list: [Element] = []
        for _ in 0..<count { list.append(try read(&self)) }
        return list
    }
}
