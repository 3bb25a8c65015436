/// Looks fields up in a head that was read before: those that hardly any request needs, so that the others pay nothing for them.
struct HeaderLookup {
    private let end: Int
    private let start: Int

    /// The fields of this head. Its lines are known to be valid.
    init(_ head: RequestHead) { (start, end) = (max(head.path.upperBound, head.query.upperBound), head.length) }

    /// The value of the field with this name, which is in lower case; nil if there is none, or more than one.
    func value(of name: StaticString, in bytes: Span<UInt8>) -> Range<Int>? {
        let found = values(of: name, in: bytes)
        return found.count == 1 ? found[0] : nil
    }

    /// All values of a field that is a list, one after the other (RFC 9110 §5.3); nil if there is none.
    func joined(_ name: StaticString, in bytes: Span<UInt8>) -> String? {
        let found = values(of: name, in: bytes)
        if found.isEmpty { return nil }
        var text = ""
        for value in found { text += (text.isEmpty ? "" : ",") + bytes.text(value) }
        return text
    }

    private func values(of name: StaticString, in bytes: Span<UInt8>) -> [Range<Int>] {
        var found: [Range<Int>] = []
        var line = self.line(at: start, in: bytes)
        // The first is what is left of the request line, and an empty one is the last.
        while line.upperBound + 2 < end {
            line = self.line(at: line.upperBound + 2, in: bytes)
            guard let colon = bytes.firstIndex(of: UInt8(ascii: ":"), in: line),
                bytes.matchesIgnoringCase(line.lowerBound..<colon, name)
            else { continue }
            found.append(bytes.trimmed(colon + 1..<line.upperBound))
        }
        return found
    }

    private func line(at start: Int, in bytes: Span<UInt8>) -> Range<Int> {
        start..<(bytes.firstIndex(of: UInt8(ascii: "\r"), in: start..<end) ?? end)
    }
}
