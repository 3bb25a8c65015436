internal import Glibc
internal import Synchronization

/// The files that were asked for lately, by request path, ready to be sent.
///
/// All event loops ask it for each request, so it holds its lock for a look into a dictionary and no longer. It forgets
/// by halves: when one generation is full, the one before it goes, except for what was asked for again.
final class PreparedFileCache: Sendable {
    private typealias Files = [PathKey: PreparedFile]

    private struct Generations {
        var young = Files(minimumCapacity: PreparedFileCache.generationSize)
        var old: Files = [:]

        /// Adds a file, and gives back what is to be freed.
        mutating func insert(_ file: PreparedFile, at path: PathKey) -> Files {
            young[path] = file
            guard young.count >= PreparedFileCache.generationSize else { return [:] }
            defer { (young, old) = (Files(minimumCapacity: PreparedFileCache.generationSize), young) }
            return old
        }
    }

    /// How many files a generation has. Each takes about a kilobyte beside its content.
    static let generationSize = 1024

    private let files = Mutex(Generations())

    /// The file that the path was last answered with, unless that was long ago.
    subscript(path: String) -> PreparedFile? {
        let path = PathKey(path)
        let (file, evicted): (PreparedFile?, Files) = files.withLock { files in
            if let file = files.young[path] { return (file, [:]) }
            guard let file = files.old[path] else { return (nil, [:]) }
            return (file, files.insert(file, at: path))
        }
        // Freed now that the lock is open.
        _ = consume evicted
        return file
    }

    /// From now on, `path` has this file.
    func insert(_ file: PreparedFile, at path: String) {
        let evicted = files.withLock { $0.insert(file, at: PathKey(path)) }
        _ = consume evicted
    }
}

/// A path that is compared by its bytes. A String alone would take é for e + accent, and would pay for it.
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

    /// The bytes where they are. A string of Swift's own, and Linux has no other, always has them in one piece.
    private func withBytes<Result>(_ body: (UnsafeBufferPointer<UInt8>) -> Result) -> Result {
        text.utf8.withContiguousStorageIfAvailable(body) ?? Array(text.utf8).withUnsafeBufferPointer(body)
    }
}
