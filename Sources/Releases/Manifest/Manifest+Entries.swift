extension Manifest {
    /// The files of a release, in the order of the bytes of their paths.
    ///
    /// Each is read out of the manifest's text when it is asked for, so a walk over all of them needs no memory.
    public struct Entries: RandomAccessCollection, Sendable {
        /// The encoded manifest, which was checked.
        let text: [UInt8]
        /// Where in `text` each file's line begins.
        private let lineOffsets: [UInt32]
        /// The lines that don't count.
        private let excluded: Range<Int>

        init(text: [UInt8], lineOffsets: [UInt32], excluding excluded: Range<Int> = 0..<0) {
            self.text = text
            self.lineOffsets = lineOffsets
            self.excluded = excluded
        }

        /// The same without some of the files, which are next to each other.
        func excluding(_ range: Range<Int>) -> Entries {
            Entries(text: text, lineOffsets: lineOffsets, excluding: range)
        }

        /// Always 0.
        public var startIndex: Int { 0 }
        /// How many files there are.
        public var endIndex: Int { lineOffsets.count - excluded.count }

        /// The file at this place in the order.
        public subscript(position: Int) -> Entry {
            let line = line(at: position)
            return Entry(path: EscapedPath.decodedPath(of: line.path), object: line.object, size: line.size)
        }

        /// The file whose path has exactly these bytes; nil if there is none. A binary search: it costs a microsecond.
        public subscript(path: String) -> Entry? { position(ofPath: path).map { self[$0] } }

        /// The place of the file whose path has exactly these bytes.
        func position(ofPath path: String) -> Int? {
            let wanted = EscapedPath.escape(path)[...]
            let index = partitionPoint(of: count) { EscapedPath.precedes(line(at: $0).path, wanted) }
            return index < count && line(at: index).path == wanted ? index : nil
        }

        /// The sum of all sizes in bytes, saturated.
        var totalSize: UInt64 {
            var sum: UInt64 = 0
            for position in indices {
                let (total, overflow) = sum.addingReportingOverflow(line(at: position).size)
                if overflow { return .max }
                sum = total
            }
            return sum
        }

        func line(at index: Int) -> ManifestLine {
            let position = index < excluded.lowerBound ? index : index + excluded.count
            let end = position + 1 < lineOffsets.count ? Int(lineOffsets[position + 1]) : text.count
            return ManifestLine(text[Int(lineOffsets[position])..<(end - 1)])
        }
    }
}

/// A file's line in the text of a manifest: hash, size and path with a space between them. It was checked before.
struct ManifestLine {
    private static let hashDigits = 64

    /// The whole line.
    let text: ArraySlice<UInt8>
    private let pathStart: Int

    /// The line without its end.
    init(_ text: ArraySlice<UInt8>) {
        self.text = text
        let size = text.startIndex + Self.hashDigits + 1
        pathStart = (text[size...].firstIndex(of: UInt8(ascii: " ")) ?? text.endIndex - 1) + 1
    }

    /// The path in the manifest's spelling; see ``EscapedPath``.
    var path: ArraySlice<UInt8> { text[pathStart...] }

    var size: UInt64 {
        text[(text.startIndex + Self.hashDigits + 1)..<(pathStart - 1)].reduce(0) { number, digit in
            number * 10 + UInt64(digit - UInt8(ascii: "0"))
        }
    }

    var object: ObjectID {
        func word(_ index: Int) -> UInt64 {
            let start = text.startIndex + index * 16
            return text[start..<(start + 16)].reduce(0) { $0 << 4 | UInt64(hexadecimalValue($1) ?? 0) }
        }
        return ObjectID(Digest256(words: (word(0), word(1), word(2), word(3))))
    }

    /// Appends the line of a file, with its end, to the text of a manifest.
    static func append(_ entry: Manifest.Entry, to text: inout [UInt8]) {
        text.append(contentsOf: entry.object.digest.hexadecimal)
        text.append(UInt8(ascii: " "))
        text.append(contentsOf: String(entry.size).utf8)
        text.append(UInt8(ascii: " "))
        text.append(contentsOf: EscapedPath.escape(entry.path))
        text.append(UInt8(ascii: "\n"))
    }
}

/// How many of `count` places in a row come before what is searched for, by a binary search.
func partitionPoint(of count: Int, where comesBefore: (Int) -> Bool) -> Int {
    var (low, high) = (0, count)
    while low < high {
        let middle = (low + high) / 2
        if comesBefore(middle) { low = middle + 1 } else { high = middle }
    }
    return low
}
