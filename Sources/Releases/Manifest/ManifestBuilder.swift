/// A manifest in the making, for files that come one by one. It holds nothing but the text that the manifest will hold.
///
/// Files may come in any order. When they come in the order of the bytes of their paths, nothing need be sorted and
/// there is never a second copy: a walk through a directory gets that order if it sorts the names with a slash at the
/// end of those of directories (`a-b`, `a.html`, `a/`).
struct ManifestBuilder {
    /// The lines of the files; the first line, which tells their number, comes at the end.
    private var text: [UInt8] = []
    private var lineOffsets: [UInt32] = []
    private var isSorted = true

    /// The first line is shorter than this.
    private static let maxHeaderLength = 64

    /// How many files there are so far.
    var count: Int { lineOffsets.count }

    /// Adds a file. An error names the line that the file would have if it were the last.
    mutating func append(_ entry: Manifest.Entry) throws(ManifestError) {
        guard count < Manifest.maximumEntries else { throw ManifestError(line: 1, reason: .tooManyEntries) }
        if let reason = Manifest.validationError(forPath: entry.path) {
            throw ManifestError(line: count + 2, reason: reason)
        }
        guard entry.size <= UInt64(Int64.max) else { throw ManifestError(line: count + 2, reason: .badSize) }
        ensureCapacity(for: 3 * entry.path.utf8.count + 128)
        let start = text.count
        ManifestLine.append(entry, to: &text)
        guard text.count <= Manifest.maximumEncodedBytes else { throw ManifestError(line: 1, reason: .tooLarge) }
        if isSorted, let previous = lineOffsets.last { isSorted = precedes(previous, UInt32(start)) }
        lineOffsets.append(UInt32(start))
    }

    /// The manifest of all these files. The builder is empty then.
    mutating func finish() throws(ManifestError) -> Manifest {
        defer { self = ManifestBuilder() }
        if !isSorted { try sort() }
        let header = Array("\(ManifestDecoder.magic) 1 entries \(count)\n".utf8)
        guard header.count + text.count <= Manifest.maximumEncodedBytes else {
            throw ManifestError(line: 1, reason: .tooLarge)
        }
        text.insert(contentsOf: header, at: 0)
        for index in lineOffsets.indices { lineOffsets[index] += UInt32(header.count) }
        return Manifest(Manifest.Entries(text: text, lineOffsets: lineOffsets))
    }

    /// An array doubles its room when it grows. What is locked in memory should fit more closely.
    private mutating func ensureCapacity(for bytes: Int) {
        let needed = text.count + bytes + Self.maxHeaderLength
        if needed > text.capacity { text.reserveCapacity(max(needed + needed / 8, 4096)) }
    }

    private mutating func sort() throws(ManifestError) {
        lineOffsets = lineOffsets.sorted { precedes($0, $1) }
        var sorted: [UInt8] = []
        sorted.reserveCapacity(text.count + Self.maxHeaderLength)
        var previous: ArraySlice<UInt8>?
        for index in lineOffsets.indices {
            let line = line(at: lineOffsets[index])
            let path = ManifestLine(line).path
            if path == previous { throw ManifestError(line: index + 2, reason: .duplicate) }
            previous = path
            lineOffsets[index] = UInt32(sorted.count)
            sorted.append(contentsOf: line)
            sorted.append(UInt8(ascii: "\n"))
        }
        text = sorted
    }

    private func precedes(_ left: UInt32, _ right: UInt32) -> Bool {
        EscapedPath.precedes(ManifestLine(line(at: left)).path, ManifestLine(line(at: right)).path)
    }

    /// The line that begins at `start`, without its end. No path has a line's end in it: they are escaped.
    private func line(at start: UInt32) -> ArraySlice<UInt8> {
        text[Int(start)...].prefix { $0 != UInt8(ascii: "\n") }
    }
}
