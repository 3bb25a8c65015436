internal import Wire

/// What turns one manifest into another: for a site of ten thousand files of which one changed, a few hundred bytes.
///
/// It is a row of steps over the lines of the earlier text: take so many, leave out so many, then put in these bytes.
/// ```
/// lines to take (4)   lines to leave out (4)   count of new bytes (4)   new bytes
/// ```
public struct ManifestDifference: Sendable, Equatable {
    /// The steps, encoded.
    public let bytes: [UInt8]

    private static let stepBytes = 12

    /// A difference that came from elsewhere.
    public init(bytes: [UInt8]) { self.bytes = bytes }

    /// What turns `old` into `new`. It is never much longer than the text of `new`.
    public init(from old: Manifest, to new: Manifest) {
        var steps = Steps()
        // The first line tells the number of files.
        steps.leaveOut()
        steps.add(new.encoded.prefix(through: new.encoded.firstIndex(of: Self.lineEnd) ?? 0))
        var position = 0
        for line in new.entries.indices.lazy.map(new.entries.line) {
            while position < old.entries.count, EscapedPath.precedes(old.entries.line(at: position).path, line.path) {
                steps.leaveOut()
                position += 1
            }
            if position < old.entries.count, old.entries.line(at: position).text == line.text {
                steps.take()
                position += 1
            } else {
                steps.add(line.text)
                steps.add([Self.lineEnd])
            }
        }
        bytes = steps.finish()
    }

    /// The manifest that comes of `old`; nil if it is none, or if the steps lead past the end of the old one.
    public func applied(to old: Manifest) -> Manifest? {
        let (source, limit) = (old.encoded, Manifest.maximumEncodedBytes)
        var text: [UInt8] = []
        text.reserveCapacity(min(source.count + bytes.count, limit))
        var (reader, place) = (ByteReader(bytes), 0)
        do {
            while reader.count > 0 {
                let taken = try Self.end(of: try reader.integer(), linesFrom: place, in: source)
                guard text.count + taken - place <= limit else { return nil }
                text += source[place..<taken]
                place = try Self.end(of: try reader.integer(), linesFrom: taken, in: source)
                let added = try reader.bytes(Int(try reader.integer(UInt32.self)))
                guard text.count + added.count <= limit else { return nil }
                text += added
            }
            return try Manifest(decoding: text)
        } catch {
            return nil
        }
    }

    private static let lineEnd = UInt8(ascii: "\n")

    /// Where the next `count` lines end.
    private static func end(of count: UInt32, linesFrom start: Int, in text: [UInt8]) throws(DecodeError) -> Int {
        var place = start
        for _ in 0..<count {
            guard let end = text[place...].firstIndex(of: lineEnd) else { throw .truncated }
            place = end + 1
        }
        return place
    }

    /// Steps in the making: as few as there can be.
    private struct Steps {
        private var writer = ByteWriter()
        private var (taken, leftOut): (UInt32, UInt32) = (0, 0)
        private var added: [UInt8] = []

        mutating func take() {
            if leftOut > 0 || !added.isEmpty { end() }
            taken += 1
        }

        mutating func leaveOut() { leftOut += 1 }

        mutating func add(_ bytes: some Sequence<UInt8>) { added.append(contentsOf: bytes) }

        mutating func finish() -> [UInt8] {
            end()
            return writer.bytes
        }

        private mutating func end() {
            writer.integer(taken)
            writer.integer(leftOut)
            writer.integer(UInt32(added.count))
            writer.append(added)
            (taken, leftOut) = (0, 0)
            added.removeAll(keepingCapacity: true)
        }
    }
}

extension ObjectStore {
    /// The manifest of a release, to compare another one with.
    ///
    /// Its text has the hash that is its name, so it is the one that was checked before it was kept. Not to check each line of it
    /// again takes a tenth of the time.
    public func manifestToCompare(_ id: ReleaseID) throws(StoreError) -> Manifest {
        guard let text = try directory.read("releases/\(id)", limit: UInt64(Manifest.maximumEncodedBytes)) else {
            throw .releaseMissing(id)
        }
        guard Digest256(hashing: text) == id.digest else { throw .releaseDamaged(id) }
        var starts: [UInt32] = []
        text.withUnsafeBufferPointer { text in
            for place in text.indices where text[place] == UInt8(ascii: "\n") { starts.append(UInt32(place + 1)) }
        }
        // No file begins after the last line.
        return Manifest(Manifest.Entries(text: text, starts: Array(starts.dropLast())))
    }
}
