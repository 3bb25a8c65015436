/// Builds a manifest incrementally, holding only the manifest's encoded text.
///
/// Files may be added in any order, but bytewise path order avoids a sort and a second copy of the text. A directory
/// walk produces that order if it sorts directory names with a trailing slash (`a-b`, `a.html`, `a/`).
struct ManifestBuilder {
    /// The entry lines. `finish()` prepends the header line, which contains their count.
    private var text: [UInt8] = []
    private var lineOffsets: [UInt32] = []
    private var isSorted = true

    /// An upper bound for the length of the header line.
    private static let maxHeaderLength = 64
    /// The size up to which the buffer grows in small steps.
    private static let maxCopiedBytes = 2 << 20

    /// The number of files added so far.
    var count: Int { lineOffsets.count }

    /// Adds a file. An error's line number assumes that the file is the manifest's last entry.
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

    /// Returns the manifest and resets the builder.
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

    /// Grows the buffer by an eighth instead of letting the array double, because the heap stays resident. A large
    /// buffer gets the max capacity at once: untouched pages aren't resident, but a copy would briefly double the text.
    private mutating func ensureCapacity(for bytes: Int) {
        let needed = text.count + bytes + Self.maxHeaderLength
        guard needed > text.capacity else { return }
        let minCapacity = needed > Self.maxCopiedBytes ? Manifest.maximumEncodedBytes : 4096
        text.reserveCapacity(max(needed + needed / 8, minCapacity))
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

    /// Returns the line at offset `start`, without its newline. Newlines in paths are escaped.
    private func line(at start: UInt32) -> ArraySlice<UInt8> {
        text[Int(start)...].prefix { $0 != UInt8(ascii: "\n") }
    }
}
