internal import Glibc

/// The bytes of an archive: a file, or what somebody's command is still writing.
final class ArchiveSource {
    private let descriptor: Int32
    private let shouldContinue: @Sendable () -> Bool
    /// What was read to see what kind of archive it is.
    private var peeked: [UInt8] = []
    /// Where the last piece is, for as long as libarchive reads it.
    private let chunkBuffer = UnsafeMutableRawBufferPointer.allocate(byteCount: chunkBytes, alignment: 16)

    /// Whether there is no more.
    private(set) var isAtEnd = false
    /// The number of the error that ended it, if one did.
    private(set) var errorCode: Int32?
    /// Whether nobody wants it any more.
    private(set) var isCancelled = false
    /// What is wrong with the way it was packed, if something is.
    private(set) var decompressionError: ArchiveError?
    private lazy var decoder = peek(XZDecoder.magic.count) == XZDecoder.magic ? XZDecoder() : nil

    private static let chunkBytes = 128 << 10
    /// Between two looks whether somebody still wants it, while nothing comes (milliseconds).
    private static let pollIntervalMilliseconds: Int32 = 250
    /// How much may follow the end of an archive, and how long it is waited for: tar fills its last block with zeros, and would
    /// fail if nobody took them.
    private static let maxPaddingBytes = 64 << 20
    private static let maxPaddingPolls = 8

    /// `descriptor` stays the caller's. `shouldContinue` is asked again and again.
    init(_ descriptor: Int32, while shouldContinue: @escaping @Sendable () -> Bool) {
        self.descriptor = descriptor
        self.shouldContinue = shouldContinue
    }

    deinit { chunkBuffer.deallocate() }

    /// The first bytes, at most so many. They come again with the next `read`.
    func peek(_ count: Int) -> [UInt8] {
        while peeked.count < count {
            var more = [UInt8](repeating: 0, count: count - peeked.count)
            let found = more.withUnsafeMutableBytes { readFromDescriptor(into: $0) } ?? 0
            if found == 0 { break }
            peeked += more.prefix(found)
        }
        return Array(peeked.prefix(count))
    }

    /// The next piece, unpacked if it was packed with xz; empty at the end, nil after an error. It is there until the next call.
    func nextChunk() -> UnsafeRawBufferPointer? {
        guard let decoder else { return readRawChunk() }
        do throws(XZDecoder.Failure) {
            return try decoder.nextChunk(from: readRawChunk)
        } catch {
            decompressionError =
                switch error {
                case .memoryLimitExceeded: .memoryLimitExceeded
                case .truncated: .truncated
                case .corrupt: .corrupt("it can't be unpacked")
                }
            return nil
        }
    }

    private func readRawChunk() -> UnsafeRawBufferPointer? {
        read(into: chunkBuffer).map { UnsafeRawBufferPointer(rebasing: chunkBuffer[..<$0]) }
    }

    /// Reads what there is, at most as much as fits; 0 at the end, nil after an error.
    func read(into buffer: UnsafeMutableRawBufferPointer) -> Int? {
        guard peeked.isEmpty else {
            let count = min(peeked.count, buffer.count)
            buffer.copyBytes(from: peeked.prefix(count))
            peeked.removeFirst(count)
            return count
        }
        return readFromDescriptor(into: buffer)
    }

    /// Takes what follows the end of the archive.
    func drain() {
        var (bytesLeft, pollsLeft) = (Self.maxPaddingBytes, Self.maxPaddingPolls)
        while bytesLeft > 0, pollsLeft > 0, !isAtEnd, errorCode == nil {
            if waitUntilReadable() {
                bytesLeft -= readFromDescriptor(into: chunkBuffer) ?? bytesLeft
            } else {
                pollsLeft -= 1
            }
        }
    }

    private func readFromDescriptor(into buffer: UnsafeMutableRawBufferPointer) -> Int? {
        while !isAtEnd, errorCode == nil {
            guard shouldContinue() else {
                isCancelled = true
                return nil
            }
            guard waitUntilReadable() else { continue }
            let count = Glibc.read(descriptor, buffer.baseAddress, buffer.count)
            if count > 0 { return count }
            if count == 0 { isAtEnd = true } else if errno != EINTR, errno != EAGAIN { errorCode = errno }
        }
        return errorCode == nil ? 0 : nil
    }

    /// Waits a moment for something to read. A file is always ready.
    private func waitUntilReadable() -> Bool {
        var watched = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        return poll(&watched, 1, Self.pollIntervalMilliseconds) > 0
    }
}
