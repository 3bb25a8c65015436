extension String {
    /// The parent directory of this path, like dirname(3). `FilePath` would give "" for a bare name, not ".".
    public var parentDirectory: String {
        lastIndex(of: "/").map { $0 == startIndex ? "/" : String(self[..<$0]) } ?? "."
    }
}
