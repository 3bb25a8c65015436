/// Iterates over a comma-separated header value, trimming whitespace and skipping empty elements (RFC 9110 §5.6.1).
@usableFromInline package struct HeaderListIterator {
    @usableFromInline var remaining: Range<Int>

    @inlinable package init(_ value: Range<Int>) { remaining = value }

    /// The range of the next element; nil at the end of the list.
    @inlinable package mutating func next(in bytes: Span<UInt8>) -> Range<Int>? {
        while !remaining.isEmpty {
            let end = bytes.firstIndex(of: UInt8(ascii: ","), in: remaining) ?? remaining.upperBound
            let element = bytes.trimmed(remaining.lowerBound..<end)
            remaining = min(end + 1, remaining.upperBound)..<remaining.upperBound
            if !element.isEmpty { return element }
        }
        return nil
    }
}
