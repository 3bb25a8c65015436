internal import Wire

/// A line-based delta between two manifests: a few hundred bytes if one of 10,000 files changed.
///
/// The delta is a sequence of steps over the old text. Each step copies some lines, skips some lines, and inserts new
/// bytes:
/// ```
/// lines to copy (4)   lines to skip (4)   count of new bytes (4)   new bytes
/// ```
public struct ManifestDelta: Sendable, Equatable {
    /// The encoded steps.
    public let bytes: [UInt8]

    /// Wraps an encoded delta, such as one received from a peer.
    public init(bytes: [UInt8]) { self.bytes = bytes }

    /// Computes the delta from `old` to `new`. It is never much larger than the encoding of `new`.
    public init(from old: Manifest, to new: Manifest) {
        var steps = StepEncoder()
        // Always replace the header line, which contains the entry count.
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

    /// Applies the delta to `old`. Returns nil if the result is not a valid manifest or a step runs past the end of
    /// `old`.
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

    /// Returns the offset just past the next `count` lines.
    private static func endOffset(of count: UInt32, linesFrom start: Int, in text: [UInt8]) throws(DecodeError) -> Int {
        var offset = start
        for _ in 0..<count {
            guard let end = text[offset...].firstIndex(ofByte: "\n") else { throw .truncated }
            offset = end + 1
        }
        return offset
    }

    /// Encodes steps, merging consecutive operations into as few steps as possible.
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
