internal import NIOCore
internal import Releases

/// The contents of a site's smallest files, in memory: those give the most requests for their bytes.
///
/// They lie next to each other in a few blocks, for a site may have a hundred thousand of them. A client that reads
/// slowly keeps one block, not all, when the site has long been another.
struct SmallFiles: Sendable {
    private struct Place {
        var block = UInt16.max
        var offset: UInt16 = 0
        /// Whether these are the file's compressed versions. They are what browsers ask for.
        var isPacked = false
    }

    /// A file that would fit into the memory.
    private struct Candidate {
        let size: UInt32
        /// The beginning of the content's name: files with the same content are next to each other.
        let name: UInt32
        let position: UInt32
        let isPacked: Bool
    }

    private static let blockBytes = Int(UInt16.max)

    private var blocks: [ByteBuffer] = []
    /// By the file's place in the manifest.
    private var places: [Place]

    /// None.
    init() { places = [] }

    /// Reads files, the smallest first, until the budget is used up. One that can't be read is an error, unless there are `doubts` to
    /// put it into.
    init(
        of manifest: Manifest, from store: ObjectStore, budget: ServedSite.MemoryBudget, doubts: Doubts? = nil
    ) throws(StoreError) {
        places = Array(repeating: Place(), count: manifest.files.count)
        var left = budget.total
        var previous: (object: ObjectID, place: Place)?
        for candidate in Self.candidates(of: manifest, largest: min(budget.largestFile, budget.total)) {
            let position = Int(candidate.position)
            let file = manifest.files[position]
            guard let object = candidate.isPacked ? manifest.versions(of: file.path)?.object : file.object else {
                continue
            }
            if let previous, previous.object == object {
                places[position] = previous.place
                continue
            }
            left -= Int(candidate.size)
            guard left >= 0, blocks.count < Int(UInt16.max) else { return }
            do throws(StoreError) {
                places[position] = add(try store.read(object))
                places[position].isPacked = candidate.isPacked
            } catch {
                guard let doubts else { throw error }
                doubts.tell(object, isBroken: true)
                continue
            }
            previous = (object, places[position])
        }
    }

    private static func candidates(of manifest: Manifest, largest: Int) -> [Candidate] {
        let largest = UInt64(max(0, largest))
        var candidates: [Candidate] = []
        for (position, file) in manifest.files.enumerated() {
            let packed = manifest.versions(of: file.path)
            let wanted = packed ?? file
            guard wanted.size <= largest else { continue }
            let name = wanted.object.bytes.prefix(4).reduce(0) { $0 << 8 | UInt32($1) }
            candidates.append(
                Candidate(
                    size: UInt32(wanted.size), name: name, position: UInt32(position), isPacked: packed != nil))
        }
        return candidates.sorted { ($0.size, $0.name, $0.position) < ($1.size, $1.name, $1.position) }
    }

    private mutating func add(_ content: [UInt8]) -> Place {
        if blocks.last.map({ $0.readableBytes + content.count > Self.blockBytes }) ?? true {
            blocks.append(ByteBuffer())
        }
        let block = blocks.count - 1
        defer { blocks[block].writeBytes(content) }
        return Place(block: UInt16(block), offset: UInt16(blocks[block].readableBytes))
    }

    /// The whole content of a file; nil if it is on the disk only.
    func content(of file: SiteFile) -> ByteBuffer? { bytes(of: file, isPacked: false, file.size) }

    /// The object with a file's compressed versions; nil if it is on the disk only.
    func versions(of file: SiteFile, _ packed: Manifest.Entry) -> ByteBuffer? {
        bytes(of: file, isPacked: true, packed.size)
    }

    private func bytes(of file: SiteFile, isPacked: Bool, _ size: UInt64) -> ByteBuffer? {
        guard file.position < places.count else { return nil }
        let place = places[file.position]
        guard place.block != .max, place.isPacked == isPacked else { return nil }
        return blocks[Int(place.block)].getSlice(at: Int(place.offset), length: Int(size))
    }
}
