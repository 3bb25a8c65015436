internal import Glibc
internal import Synchronization

/// A cache of recently requested files, keyed by request path.
///
/// All event loops use it for every request, so the lock covers only a dictionary lookup. Two generations approximate
/// LRU: when the young one is full, the old one is evicted, except for files that were requested again.
final class PreparedFileCache: Sendable {
    private typealias Files = [PathKey: PreparedFile]

    private struct Generations {
        var young = Files(minimumCapacity: PreparedFileCache.generationSize)
        var old: Files = [:]

        /// Inserts a file, and returns the evicted entries for the caller to free outside the lock.
        mutating func insert(_ file: PreparedFile, at path: PathKey) -> Files {
            young[path] = file
            guard young.count >= PreparedFileCache.generationSize else { return [:] }
            defer { (young, old) = (Files(minimumCapacity: PreparedFileCache.generationSize), young) }
            return old
        }
    }

    /// The number of files per generation. Each takes about a kilobyte in addition to its content.
    static let generationSize = 1024

    private let files = Mutex(Generations())

    /// The cached file for `path`, which a hit promotes to the young generation.
    subscript(path: String) -> PreparedFile? {
        let path = PathKey(path)
        let (file, evicted): (PreparedFile?, Files) = files.withLock { files in
            if let file = files.young[path] { return (file, [:]) }
            guard let file = files.old[path] else { return (nil, [:]) }
            return (file, files.insert(file, at: path))
        }
        // Free the evicted entries outside the lock.
        _ = consume evicted
        return file
    }

    /// Caches `file` for `path`.
    func insert(_ file: PreparedFile, at path: String) {
        let evicted = files.withLock { $0.insert(file, at: PathKey(path)) }
        _ = consume evicted
    }
}

/// A path that is compared bytewise. `String` equality would apply Unicode normalization, which is wrong here and slow.
private struct PathKey: Hashable {
    let text: String

    init(_ text: String) { self.text = text }

    static func == (left: PathKey, right: PathKey) -> Bool {
        left.withBytes { left in
            right.withBytes { right in
                guard left.count == right.count else { return false }
                guard let first = left.baseAddress, let second = right.baseAddress else { return left.isEmpty }
                return memcmp(first, second, left.count) == 0
            }
        }
    }

    func hash(into hasher: inout Hasher) {
        withBytes { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
    }

    /// Calls `body` with the UTF-8 bytes. This doesn't copy for native strings, the only kind on Linux.
    private func withBytes<Result>(_ body: (UnsafeBufferPointer<UInt8>) -> Result) -> Result {
        text.utf8.withContiguousStorageIfAvailable(body) ?? Array(text.utf8).withUnsafeBufferPointer(body)
    }
}
