/// Looks up rarely needed headers by rescanning a parsed head, so that requests that don't need them pay nothing.
package struct HeaderLookup {
    private let end: Int
    private let start: Int

    /// `head` must come from the parser, which has validated its lines.
    package init(_ head: borrowing RequestHead) {
        (start, end) = (max(head.path.upperBound, head.query.upperBound), head.length)
    }

    /// The value of the header `name`, which must be lowercase; nil if it is missing or repeated.
    package func value(of name: StaticString, in bytes: Span<UInt8>) -> Range<Int>? {
        let found = values(of: name, in: bytes)
        return found.count == 1 ? found[0] : nil
    }

    /// All values of a list header, joined with commas (RFC 9110 §5.3); nil if it is missing.
    package func joined(_ name: StaticString, in bytes: Span<UInt8>) -> String? {
        let found = values(of: name, in: bytes)
        if found.isEmpty { return nil }
        var text = ""
        for value in found { text += (text.isEmpty ? "" : ",") + bytes.text(value) }
        return text
    }

    private func values(of name: StaticString, in bytes: Span<UInt8>) -> [Range<Int>] {
        var found: [Range<Int>] = []
        var line = self.line(at: start, in: bytes)
        // The first line is the remainder of the request line, and the last one is empty.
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
