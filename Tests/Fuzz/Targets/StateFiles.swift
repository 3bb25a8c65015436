@testable import Settings

/// The second copies of the state files.
extension FuzzTarget {
    /// The input is used as a copy, as the contents of one, and as a damaged primary.
    static let stateCopy = FuzzTarget("state-copy", maxLength: 1000) {
        ["", "settings\nshared\n"].map { StateFile.frame(Array($0.utf8)) }
    } check: { bytes throws(Violation) in
        // Returns nil if the file is lost.
        func read(primary: [UInt8]? = nil, copy: [UInt8]) -> [UInt8]? {
            var files = ["/data/identity": Array(IdentityFile.marker.utf8), "/data/peers.copy": copy]
            files["/data/peers"] = primary
            do { return try StateFileKind.peers.read(from: files, in: "/data") ?? [] } catch { return nil }
        }
        if let contents = read(copy: bytes) {
            try require(StateFile.frame(contents) == bytes, "a damaged copy is read, or taken for an empty state")
        }
        try require(read(primary: bytes, copy: StateFile.frame([10])) == [10], "a damaged primary beats its copy")
        var copy = StateFile.frame(bytes)
        try require(read(copy: copy) == bytes, "a copy changes its contents")
        let bit = bytes.suffix(2).reduce(0) { $0 << 8 | Int($1) } % (copy.count * 8)
        try require(read(copy: Array(copy.prefix(bit / 8))) == nil, "a truncated copy is read")
        copy[bit / 8] ^= 1 << UInt8(bit % 8)
        try require(read(copy: copy) == nil, "a copy with a flipped bit is read")
    }
}
