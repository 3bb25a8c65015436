extension Manifest {
    /// The entries of a release, sorted bytewise by path.
    ///
    /// Entries are parsed from the manifest's text on access, so iterating over them needs no extra memory.
    public struct Entries: RandomAccessCollection, Sendable {
        /// The encoded manifest, already validated.
        let text: [UInt8]
        /// The offset in `text` of each entry's line.
        private let lineOffsets: [UInt32]
        /// The range of lines that this view hides.
        private let excluded: Range<Int>

        init(text: [UInt8], lineOffsets: [UInt32], excluding excluded: Range<Int> = 0..<0) {
            self.text = text
            self.lineOffsets = lineOffsets
            self.excluded = excluded
        }

        /// Returns a view that hides a contiguous range of entries.
        func excluding(_ range: Range<Int>) -> Entries {
            Entries(text: text, lineOffsets: lineOffsets, excluding: range)
        }

        /// Always 0.
        public var startIndex: Int { 0 }
        /// The number of entries.
        public var endIndex: Int { lineOffsets.count - excluded.count }

        /// The entry at `position`.
        public subscript(position: Int) -> Entry {
            let line = line(at: position)
            return Entry(path: EscapedPath.decodedPath(of: line.path), object: line.object, size: line.size)
        }

        /// The entry whose path matches bytewise, or nil. The binary search takes about a microsecond.
        public subscript(path: String) -> Entry? { position(ofPath: path).map { self[$0] } }

        /// Returns the position of the entry whose path matches bytewise.
        public func position(ofPath path: String) -> Int? {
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

        /// Returns a view of the entry at `index`, which avoids decoding its path.
        func line(at index: Int) -> ManifestLine {
            let position = index < excluded.lowerBound ? index : index + excluded.count
            let end = position + 1 < lineOffsets.count ? Int(lineOffsets[position + 1]) : text.count
            return ManifestLine(text[Int(lineOffsets[position])..<(end - 1)])
        }
    }
}

/// A view of one validated manifest line: hash, size and path, separated by spaces.
struct ManifestLine {
    private static let hashDigits = 64

    /// The whole line.
    let text: ArraySlice<UInt8>
    private let pathStart: Int

    /// `text` excludes the newline.
    init(_ text: ArraySlice<UInt8>) {
        self.text = text
        let size = text.startIndex + Self.hashDigits + 1
        pathStart = (text[size...].firstIndex(of: UInt8(ascii: " ")) ?? text.endIndex - 1) + 1
    }

    /// The escaped path; see ``EscapedPath``.
    var path: ArraySlice<UInt8> { text[pathStart...] }

    var size: UInt64 {
        text[(text.startIndex + Self.hashDigits + 1)..<(pathStart - 1)].reduce(0) { number, digit in
            number * 10 + UInt64(digit - UInt8(ascii: "0"))
        }
    }

    var object: ObjectID {
        let digest = text.withUnsafeBufferPointer { Digest256(hexadecimal: $0.prefix(Self.hashDigits)) }
        return ObjectID(digest ?? Digest256(words: (0, 0, 0, 0)))
    }

    /// Appends an entry's line, including the newline, to a manifest's text.
    static func append(_ entry: Manifest.Entry, to text: inout [UInt8]) {
        text.append(contentsOf: entry.object.digest.hexadecimal)
        text.append(UInt8(ascii: " "))
        text.append(contentsOf: String(entry.size).utf8)
        text.append(UInt8(ascii: " "))
        text.append(contentsOf: EscapedPath.escape(entry.path))
        text.append(UInt8(ascii: "\n"))
    }
}

/// Binary search: returns the first index in `0..<count` for which `comesBefore` is false, or `count`.
func partitionPoint(of count: Int, where comesBefore: (Int) -> Bool) -> Int {
    var (low, high) = (0, count)
    while low < high {
        let middle = (low + high) / 2
        if comesBefore(middle) { low = middle + 1 } else { high = middle }
    }
    return low
}
