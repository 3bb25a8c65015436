internal import Crypto
internal import Releases
internal import Wire

/// The listing of a source's bucket, as the files of a site.
public struct BucketContents: Sendable {
    /// One object. Its key is relative to the bucket's prefix.
    public struct Object: Hashable, Sendable {
        /// The key. It is untrusted.
        public let key: String
        /// The size in bytes.
        public let size: Int
        /// The entity tag, which changes with the content.
        public let etag: String
        /// The time of the last write by the provider's clock, in seconds since 1970.
        public let modified: Int?

        /// Creates an object's description.
        public init(key: String, size: Int, etag: String, modified: Int?) {
            (self.key, self.size, self.etag, self.modified) = (key, size, etag, modified)
        }

        /// A digest that changes with each write, even of the same content.
        public var version: String { BucketContents.digest(of: [self], withTimes: true) }
    }

    /// The objects whose keys are paths, sorted. The marker and the placeholders of folders are left out.
    public let files: [Object]
    /// The keys that can't be paths, such as `../a`, or `a` if there is also `a/b`.
    public let skippedKeys: [String]
    /// The marker; nil if there is none.
    public let marker: Object?

    /// Sorts out a listing. `marker` is the marker's key, or empty.
    public init(_ objects: [Object], marker: String) {
        // By bytes, because different keys can be equal strings.
        var byKey: [[UInt8]: Object] = [:]
        for object in objects where object.key.utf8.last != Self.slash && !object.key.isEmpty {
            byKey[Array(object.key.utf8)] = object
        }
        self.marker = byKey.removeValue(forKey: Array(marker.utf8))
        var folders = Set<ArraySlice<UInt8>>()
        for key in byKey.keys where Self.isPath(key) {
            var rest = key[...]
            while let end = rest.lastIndex(of: Self.slash), folders.insert(key[..<end]).inserted { rest = key[..<end] }
        }
        let sorted = byKey.sorted { $0.key.lexicographicallyPrecedes($1.key) }
        let isFile = { (key: [UInt8]) in Self.isPath(key) && !folders.contains(key[...]) }
        files = sorted.filter { isFile($0.key) }.map(\.value)
        skippedKeys = sorted.filter { !isFile($0.key) }.map(\.value.key)
    }

    /// A digest of the files' names and contents.
    public var id: String { Self.digest(of: files, withTimes: false) }

    /// A digest that changes with each write of a file, even of the same content.
    public var version: String { Self.digest(of: files, withTimes: true) }

    /// A file that was written after the marker, which shows that another upload has begun.
    public var fileAfterMarker: Object? { marker?.modified.flatMap { time in files.first { $0.modified ?? 0 > time } } }

    private static let slash = UInt8(ascii: "/")
    private static let maxNameBytes = 255

    private static func isPath(_ key: [UInt8]) -> Bool {
        key.count <= Manifest.maximumPathBytes && key.allSatisfy { $0 >= 0x20 && $0 != 0x7F }
            && key.split(separator: slash, omittingEmptySubsequences: false).allSatisfy {
                $0.count <= maxNameBytes && !"..".utf8.starts(with: $0)
            }
    }

    private static func digest(of objects: [Object], withTimes: Bool) -> String {
        var hash = SHA256()
        for object in objects {
            // Without an entity tag, only the time shows a change.
            let time = withTimes || object.etag.isEmpty ? object.modified ?? 0 : 0
            hash.update(data: Array("\(object.key)\0\(object.size)\0\(object.etag)\0\(time)\0".utf8))
        }
        return hash.finalize().prefix(20).map(\.hexadecimal).joined()
    }
}
