extension StringProtocol {
    /// The string without leading and trailing whitespace and newlines.
    public var trimmed: String {
        let start = drop(while: \.isWhitespace)
        return String(start.reversed().drop(while: \.isWhitespace).reversed())
    }
}
