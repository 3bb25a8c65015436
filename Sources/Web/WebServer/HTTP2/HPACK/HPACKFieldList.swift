/// Header fields as bytes. Values need not be UTF-8 (RFC 9110 §5.5), and a proxy passes them on unchanged.
///
/// The fields are HTTP/1.1 lines in one array, so a field costs no allocation and no reference counting.
struct HPACKFieldList {
    /// Where a field is in ``bytes``.
    struct Field {
        let name: Range<Int>
        let value: Range<Int>

        /// The name, `: `, the value and CR LF.
        var line: Range<Int> { name.lowerBound..<value.upperBound + 2 }
        /// The field's part of the list's size.
        var size: Int { name.count + value.count + 32 }

        func moved(to start: Int) -> Field {
            let offset = start - name.lowerBound
            return Field(
                name: start..<name.upperBound + offset, value: value.lowerBound + offset..<value.upperBound + offset)
        }
    }

    private(set) var bytes: [UInt8] = []
    private(set) var fields: [Field] = []

    /// The size that the fields count for in a table or a header list: their names and values, and 32 bytes each (RFC 7541
    /// §4.1).
    var size: Int { bytes.count + 28 * fields.count }

    /// Makes room for a browser's usual request.
    mutating func reserveCapacity() {
        bytes.reserveCapacity(960)
        fields.reserveCapacity(24)
    }

    /// Appends a field whose parts the closures append to the bytes. After an error, the list must not be used.
    mutating func append<Failure>(
        name writeName: (inout [UInt8]) throws(Failure) -> Void,
        value writeValue: (inout [UInt8]) throws(Failure) -> Void
    ) throws(Failure) {
        let start = bytes.count
        try writeName(&bytes)
        let name = start..<bytes.count
        bytes.append(UInt8(ascii: ":"))
        bytes.append(UInt8(ascii: " "))
        try writeValue(&bytes)
        fields.append(Field(name: name, value: name.upperBound + 2..<bytes.count))
        bytes.append(UInt8(ascii: "\r"))
        bytes.append(UInt8(ascii: "\n"))
    }

    /// Appends a field of another list.
    mutating func append(_ index: Int, of other: borrowing HPACKFieldList) {
        let field = other.fields[index]
        fields.append(field.moved(to: bytes.count))
        other.copy(field.line, to: &bytes)
    }

    /// Appends a range of ``bytes`` to `output`.
    func copy(_ range: Range<Int>, to output: inout [UInt8]) {
        bytes.span.extracting(range).withUnsafeBufferPointer { output.append(contentsOf: $0) }
    }

    /// Removes the first fields until ``size`` is at most `maxSize`.
    mutating func evict(toFit maxSize: Int) {
        var (count, byteCount) = (0, 0)
        while size - byteCount - 28 * count > maxSize {
            (count, byteCount) = (count + 1, fields[count].line.upperBound)
        }
        guard count > 0 else { return }
        bytes.removeFirst(byteCount)
        fields.removeFirst(count)
        for index in fields.indices {
            fields[index] = fields[index].moved(to: fields[index].name.lowerBound - byteCount)
        }
    }

    /// The static table (Appendix A). Index 1 is the first entry.
    static let staticTable: HPACKFieldList = staticEntries.reduce(into: HPACKFieldList()) { table, entry in
        table.append(name: { $0 += entry.0.utf8 }, value: { $0 += entry.1.utf8 })
    }

    private static let staticEntries: [(String, String)] = [
        (":authority", ""), (":method", "GET"), (":method", "POST"), (":path", "/"), (":path", "/index.html"),
        (":scheme", "http"), (":scheme", "https"), (":status", "200"), (":status", "204"), (":status", "206"),
        (":status", "304"), (":status", "400"), (":status", "404"), (":status", "500"), ("accept-charset", ""),
        ("accept-encoding", "gzip, deflate"), ("accept-language", ""), ("accept-ranges", ""), ("accept", ""),
        ("access-control-allow-origin", ""), ("age", ""), ("allow", ""), ("authorization", ""), ("cache-control", ""),
        ("content-disposition", ""), ("content-encoding", ""), ("content-language", ""), ("content-length", ""),
        ("content-location", ""), ("content-range", ""), ("content-type", ""), ("cookie", ""), ("date", ""),
        ("etag", ""), ("expect", ""), ("expires", ""), ("from", ""), ("host", ""), ("if-match", ""),
        ("if-modified-since", ""), ("if-none-match", ""), ("if-range", ""), ("if-unmodified-since", ""),
        ("last-modified", ""), ("link", ""), ("location", ""), ("max-forwards", ""), ("proxy-authenticate", ""),
        ("proxy-authorization", ""), ("range", ""), ("referer", ""), ("refresh", ""), ("retry-after", ""),
        ("server", ""), ("set-cookie", ""), ("strict-transport-security", ""), ("transfer-encoding", ""),
        ("user-agent", ""), ("vary", ""), ("via", ""), ("www-authenticate", ""),
    ]
}
