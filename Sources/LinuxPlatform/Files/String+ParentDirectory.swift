extension String {
    /// The directory that holds what this path names.
    public var parentDirectory: String {
        lastIndex(of: "/").map { $0 == startIndex ? "/" : String(self[..<$0]) } ?? "."
    }
}
