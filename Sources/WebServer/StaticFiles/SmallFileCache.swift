internal import NIOCore
internal import Releases

/// The contents of a site's smallest files, in memory: those give the most requests for their bytes.
///
/// They lie next to each other in a few blocks, for a site may have a hundred thousand of them. A client that reads
/// slowly keeps one block, not all, when the site has long been another.
struct SmallFileCache: Sendable {
    private struct Location {
        var block = UInt16.max
        var offset: UInt16 = 0
        /// Whether these are the file's compressed versions. They are what browsers ask for.
        var isPacked = false
    }

    /// A file that would fit into the memory.
    private struct Candidate {
        let size: UInt32
        /// The beginning of the content's name: files with the same content are next to each other.
        let hashPrefix: UInt32
        let position: UInt32
        let isPacked: Bool
    }

    private static let blockSize = Int(UInt16.max)

    private var blocks: [ByteBuffer] = []
    /// By the file's place in the manifest.
    private var locations: [Location]

    /// None.
    init() { locations = [] }

    /// Reads files, the smallest first, until the budget is used up. One that can't be read is an error, unless there are `doubts` to
    /// put it into.
    init(
        of manifest: Manifest, from store: ObjectStore, budget: ServedSite.MemoryBudget,
        corruptionReporter: CorruptionReporter? = nil
    ) throws(StoreError) {
        locations = Array(repeating: Location(), count: manifest.files.count)
        var remaining = budget.preloadedBytes
        var previous: (object: ObjectID, place: Location)?
        for candidate in Self.candidates(of: manifest, maxSize: min(budget.maxFileSize, budget.preloadedBytes)) {
            let position = Int(candidate.position)
            let file = manifest.files[position]
            guard let object = candidate.isPacked ? manifest.compressedVariants(of: file.path)?.object : file.object
            else {
                continue
            }
            if let previous, previous.object == object {
                locations[position] = previous.place
                continue
            }
            remaining -= Int(candidate.size)
            guard remaining >= 0, blocks.count < Int(UInt16.max) else { return }
            do throws(StoreError) {
                locations[position] = add(try store.read(object))
                locations[position].isPacked = candidate.isPacked
            } catch {
                guard let corruptionReporter else { throw error }
                corruptionReporter.report(object, isBroken: true)
                continue
            }
            previous = (object, locations[position])
        }
    }

    private static func candidates(of manifest: Manifest, maxSize: Int) -> [Candidate] {
        let maxSize = UInt64(max(0, maxSize))
        var candidates: [Candidate] = []
        for (position, file) in manifest.files.enumerated() {
            let packed = manifest.compressedVariants(of: file.path)
            let wanted = packed ?? file
            guard wanted.size <= maxSize else { continue }
            let hashPrefix = wanted.object.bytes.prefix(4).reduce(0) { $0 << 8 | UInt32($1) }
            candidates.append(
                Candidate(
                    size: UInt32(wanted.size), hashPrefix: hashPrefix, position: UInt32(position),
                    isPacked: packed != nil))
        }
        return candidates.sorted { ($0.size, $0.hashPrefix, $0.position) < ($1.size, $1.hashPrefix, $1.position) }
    }

    private mutating func add(_ content: [UInt8]) -> Location {
        if blocks.last.map({ $0.readableBytes + content.count > Self.blockSize }) ?? true {
            blocks.append(ByteBuffer())
        }
        let block = blocks.count - 1
        defer { blocks[block].writeBytes(content) }
        return Location(block: UInt16(block), offset: UInt16(blocks[block].readableBytes))
    }

    /// The whole content of a file; nil if it is on the disk only.
    func content(of file: SiteFile) -> ByteBuffer? { bytes(of: file, isPacked: false, file.size) }

    /// The object with a file's compressed versions; nil if it is on the disk only.
    func packedVariants(of file: SiteFile, _ packed: Manifest.Entry) -> ByteBuffer? {
        bytes(of: file, isPacked: true, packed.size)
    }

    private func bytes(of file: SiteFile, isPacked: Bool, _ size: UInt64) -> ByteBuffer? {
        guard file.position < locations.count else { return nil }
        let location = locations[file.position]
        guard location.block != .max, location.isPacked == isPacked else { return nil }
        return blocks[Int(location.block)].getSlice(at: Int(location.offset), length: Int(size))
    }
}
