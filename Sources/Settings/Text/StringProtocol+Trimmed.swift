extension StringProtocol {
    /// Without blanks and ends of lines at both ends.
    public var trimmed: String {
        let start = drop(while: \.isWhitespace)
        return String(start.reversed().drop(while: \.isWhitespace).reversed())
    }
}
