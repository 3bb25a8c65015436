internal import Wire

/// What a mirror knows about the objects in its bucket. It is a cache of their marks, and starts empty.
///
/// A fact holds only while listings show the same entity tag and time. Keys are compared bytewise.
struct MirrorInventory: Sendable {
    /// Who has written an object.
    enum Origin: Hashable, Sendable {
        /// Its mark has to be read.
        case unknown
        /// Another program.
        case foreign
        /// The mirror, in this version.
        case own(version: UInt64)
    }

    private struct Entry {
        var etag: UInt64
        /// Nil while no listing has shown the object that `origin` describes.
        var modified: Int?
        var origin: Origin
    }

    /// The mirror's prefix in the bucket.
    let prefix: String
    private var entries: [UInt64: Entry] = [:]

    /// Creates an inventory that knows nothing.
    init(prefix: String) { self.prefix = prefix }

    /// Returns who has written an object; nil if there is no such object.
    func origin(of key: String) -> Origin? { entries[id(of: key)]?.origin }

    /// Adopts a complete listing, and forgets the origin of each object that has changed.
    /// - Parameters:
    ///   - listing: All objects.
    ///   - isThorough: Whether to forget origins that only an entity tag supports. Another program may have written
    ///     the same bytes with other headers.
    mutating func update(
        _ listing: some Sequence<(key: String, etag: String, modified: Int?)>, isThorough: Bool
    ) {
        var listed: [UInt64: Entry] = [:]
        for object in listing {
            let (id, etag) = (id(of: object.key), FNV1a.hash64(object.etag.utf8))
            if let known = entries[id], known.origin != .unknown, known.etag == etag,
                known.modified == nil ? !isThorough : known.modified == object.modified
            {
                listed[id] = known
            } else {
                listed[id] = Entry(etag: etag, modified: object.modified, origin: .unknown)
            }
        }
        entries = listed
    }

    /// Records the value of ``MirrorMark/header`` that an object has.
    mutating func didInspect(_ key: String, etag: String, mark: String?) {
        let (id, etag) = (id(of: key), FNV1a.hash64(etag.utf8))
        let own = mark.flatMap { MirrorMark($0) }.flatMap { $0.owner == id ? Origin.own(version: $0.version) : nil }
        let modified = entries[id].flatMap { $0.etag == etag ? $0.modified : nil }
        entries[id] = Entry(etag: etag, modified: modified, origin: own ?? .foreign)
    }

    /// Forgets an object's origin. Call it before a write, which can take effect even if it seems to fail.
    mutating func forgetOrigin(of key: String) {
        let id = id(of: key)
        entries[id]?.origin = .unknown
    }

    /// Records a successful write.
    mutating func didWrite(_ key: String, etag: String, version: UInt64) {
        entries[id(of: key)] = Entry(etag: FNV1a.hash64(etag.utf8), modified: nil, origin: .own(version: version))
    }

    /// Records that an object is gone.
    mutating func didRemove(_ key: String) { entries[id(of: key)] = nil }

    func id(of key: String) -> UInt64 { MirrorMark(prefix: prefix, key: key, version: 0).owner }
}
