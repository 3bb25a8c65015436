internal import Wire

/// What turns one manifest into another: for a site of ten thousand files of which one changed, a few hundred bytes.
///
/// It is a row of steps over the lines of the earlier text: take so many, leave out so many, then put in these bytes.
/// ```
/// lines to take (4)   lines to leave out (4)   count of new bytes (4)   new bytes
/// ```
public struct ManifestDelta: Sendable, Equatable {
    /// The steps, encoded.
    public let bytes: [UInt8]

    private static let stepBytes = 12

    /// A difference that came from elsewhere.
    public init(bytes: [UInt8]) { self.bytes = bytes }

    /// What turns `old` into `new`. It is never much longer than the text of `new`.
    public init(from old: Manifest, to new: Manifest) {
        var steps = StepEncoder()
        // The first line tells the number of files.
        steps.skipLine()
        steps.insert(new.encoded.prefix(through: new.encoded.firstIndex(of: Self.newline) ?? 0))
        var position = 0
        for line in new.entries.indices.lazy.map(new.entries.line) {
            while position < old.entries.count, EscapedPath.precedes(old.entries.line(at: position).path, line.path) {
                steps.skipLine()
                position += 1
            }
            if position < old.entries.count, old.entries.line(at: position).text == line.text {
                steps.copyLine()
                position += 1
            } else {
                steps.insert(line.text)
                steps.insert([Self.newline])
            }
        }
        bytes = steps.finish()
    }

    /// The manifest that comes of `old`; nil if it is none, or if the steps lead past the end of the old one.
    public func applied(to old: Manifest) -> Manifest? {
        let (source, limit) = (old.encoded, Manifest.maximumEncodedBytes)
        var text: [UInt8] = []
        text.reserveCapacity(min(source.count + bytes.count, limit))
        var (reader, offset) = (ByteReader(bytes), 0)
        do {
            while reader.readableBytes > 0 {
                let copyEnd = try Self.endOffset(of: try reader.readInteger(), linesFrom: offset, in: source)
                guard text.count + copyEnd - offset <= limit else { return nil }
                text += source[offset..<copyEnd]
                offset = try Self.endOffset(of: try reader.readInteger(), linesFrom: copyEnd, in: source)
                let added = try reader.readBytes(Int(try reader.readInteger(UInt32.self)))
                guard text.count + added.count <= limit else { return nil }
                text += added
            }
            return try Manifest(decoding: text)
        } catch {
            return nil
        }
    }

    private static let newline = UInt8(ascii: "\n")

    /// Where the next `count` lines end.
    private static func endOffset(of count: UInt32, linesFrom start: Int, in text: [UInt8]) throws(DecodeError) -> Int {
        var offset = start
        for _ in 0..<count {
            guard let end = text[offset...].firstIndex(of: newline) else { throw .truncated }
            offset = end + 1
        }
        return offset
    }

    /// Steps in the making: as few as there can be.
    private struct StepEncoder {
        private var writer = ByteWriter()
        private var (copiedLines, skippedLines): (UInt32, UInt32) = (0, 0)
        private var insertedBytes: [UInt8] = []

        mutating func copyLine() {
            if skippedLines > 0 || !insertedBytes.isEmpty { flushStep() }
            copiedLines += 1
        }

        mutating func skipLine() { skippedLines += 1 }

        mutating func insert(_ bytes: some Sequence<UInt8>) { insertedBytes.append(contentsOf: bytes) }

        mutating func finish() -> [UInt8] {
            flushStep()
            return writer.bytes
        }

        private mutating func flushStep() {
            writer.writeInteger(copiedLines)
            writer.writeInteger(skippedLines)
            writer.writeInteger(UInt32(insertedBytes.count))
            writer.writeBytes(insertedBytes)
            (copiedLines, skippedLines) = (0, 0)
            insertedBytes.removeAll(keepingCapacity: true)
        }
    }
}

extension ObjectStore {
    /// The manifest of a release, to compare another one with.
    ///
    /// Its text has the hash that is its name, so it is the one that was checked before it was kept. Not to check each line of it
    /// again takes a tenth of the time.
    public func manifestSkippingValidation(_ id: ReleaseID) throws(StoreError) -> Manifest {
        guard let text = try directory.read("releases/\(id)", limit: UInt64(Manifest.maximumEncodedBytes)) else {
            throw .releaseMissing(id)
        }
        guard Digest256(hashing: text) == id.digest else { throw .releaseCorrupt(id) }
        var lineOffsets: [UInt32] = []
        text.withUnsafeBufferPointer { text in
            for index in text.indices where text[index] == UInt8(ascii: "\n") { lineOffsets.append(UInt32(index + 1)) }
        }
        // No file begins after the last line.
        return Manifest(Manifest.Entries(text: text, lineOffsets: Array(lineOffsets.dropLast())))
    }
}
