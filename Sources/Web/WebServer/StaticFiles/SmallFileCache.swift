internal import NIOCore
internal import Releases

/// Preloads a site's smallest files into memory, because those serve the most requests per byte.
///
/// The files are packed into shared blocks, since a site may have a hundred thousand of them. After a release switch, a
/// slow client retains only one block and not the whole cache.
struct SmallFileCache: Sendable {
    private struct Location {
        /// The index in `blocks`; `.max` if the file isn't cached.
        var block = UInt16.max
        var offset: UInt16 = 0
        /// Whether the bytes are the file's packed compressed variants, which browsers request instead of the original.
        var isPacked = false
    }

    /// A file that is small enough to be cached.
    private struct Candidate {
        let size: UInt32
        /// The first bytes of the object ID, so that files with the same content sort next to each other.
        let hashPrefix: UInt32
        let position: UInt32
        let isPacked: Bool
    }

    private static let blockSize = Int(UInt16.max)

    private var blocks: [ByteBuffer] = []
    /// Indexed by the file's position in the manifest.
    private var locations: [Location]

    /// Creates an empty cache.
    init() { locations = [] }

    /// Loads files, smallest first, until the budget is used up. An unreadable file is reported to
    /// `corruptionReporter`, or throws if that is nil. What `earlier` has for the same path isn't read again.
    init(
        of manifest: Manifest, from store: ObjectStore, budget: ServedSite.MemoryBudget,
        reusing earlier: (cache: SmallFileCache, manifest: Manifest)? = nil,
        corruptionReporter: CorruptionReporter? = nil
    ) throws(StoreError) {
        locations = Array(repeating: Location(), count: manifest.files.count)
        var remaining = budget.preloadedBytes
        var previous: (object: ObjectID, location: Location)?
        for candidate in Self.candidates(of: manifest, maxSize: min(budget.maxFileSize, budget.preloadedBytes)) {
            let position = Int(candidate.position)
            let file = manifest.files[position]
            guard let object = candidate.isPacked ? manifest.compressedVariants(of: file.path)?.object : file.object
            else {
                continue
            }
            if let previous, previous.object == object {
                locations[position] = previous.location
                continue
            }
            remaining -= Int(candidate.size)
            guard remaining >= 0, blocks.count < Int(UInt16.max) else { return }
            do throws(StoreError) {
                let known = earlier.flatMap { $0.cache.content(of: object, at: file.path, in: $0.manifest) }
                locations[position] = if let known { add(known) } else { add(try store.read(object)) }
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
            let entry = packed ?? file
            guard entry.size <= maxSize else { continue }
            let hashPrefix = UInt32(entry.object.prefix >> 32)
            candidates.append(
                Candidate(
                    size: UInt32(entry.size), hashPrefix: hashPrefix, position: UInt32(position),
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

    /// The content of a file; nil if it isn't cached.
    func content(of file: SiteFile) -> ByteBuffer? { bytes(at: file.position, isPacked: false, file.size) }

    /// The packed object with a file's compressed variants; nil if it isn't cached.
    func packedVariants(of file: SiteFile, _ packed: Manifest.Entry) -> ByteBuffer? {
        bytes(at: file.position, isPacked: true, packed.size)
    }

    /// The cached bytes for a path of this cache's manifest, if they are `object`.
    private func content(of object: ObjectID, at path: String, in manifest: Manifest) -> [UInt8]? {
        guard let position = manifest.files.position(ofPath: path) else { return nil }
        let packed = manifest.compressedVariants(of: path)
        let entry = packed ?? manifest.files[position]
        guard entry.object == object, let buffer = bytes(at: position, isPacked: packed != nil, entry.size) else {
            return nil
        }
        // Otherwise a bit flip in memory would be passed on to all later releases.
        let content = Array(buffer: buffer)
        return ObjectID(hashing: content) == object ? content : nil
    }

    private func bytes(at position: Int, isPacked: Bool, _ size: UInt64) -> ByteBuffer? {
        guard position < locations.count else { return nil }
        let location = locations[position]
        guard location.block != .max, location.isPacked == isPacked else { return nil }
        return blocks[Int(location.block)].getSlice(at: Int(location.offset), length: Int(size))
    }
}
