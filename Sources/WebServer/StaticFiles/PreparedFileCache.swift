internal import Glibc
internal import Synchronization

/// The files that were asked for lately, by request path, ready to be sent.
///
/// All event loops ask it for each request, so it holds its lock for a look into a dictionary and no longer. It forgets
/// by halves: when one generation is full, the one before it goes, except for what was asked for again.
final class RecentFiles: Sendable {
    private typealias Files = [RequestPath: PreparedFile]

    private struct Generations {
        var young = Files(minimumCapacity: RecentFiles.generation)
        var old: Files = [:]

        /// Adds a file, and gives back what is to be freed.
        mutating func add(_ file: PreparedFile, at path: RequestPath) -> Files {
            young[path] = file
            guard young.count >= RecentFiles.generation else { return [:] }
            defer { (young, old) = (Files(minimumCapacity: RecentFiles.generation), young) }
            return old
        }
    }

    /// How many files a generation has. Each takes about a kilobyte beside its content.
    static let generation = 1024

    private let files = Mutex(Generations())

    /// The file that the path was last answered with, unless that was long ago.
    subscript(path: String) -> PreparedFile? {
        let path = RequestPath(path)
        let (file, forgotten): (PreparedFile?, Files) = files.withLock { files in
            if let file = files.young[path] { return (file, [:]) }
            guard let file = files.old[path] else { return (nil, [:]) }
            return (file, files.add(file, at: path))
        }
        // Freed now that the lock is open.
        _ = consume forgotten
        return file
    }

    /// From now on, `path` has this file.
    func add(_ file: PreparedFile, at path: String) {
        let forgotten = files.withLock { $0.add(file, at: RequestPath(path)) }
        _ = consume forgotten
    }
}

/// A path that is compared by its bytes. A String alone would take é for e + accent, and would pay for it.
private struct RequestPath: Hashable {
    let text: String

    init(_ text: String) { self.text = text }

    static func == (left: RequestPath, right: RequestPath) -> Bool {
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
