internal import Glibc

/// The input bytes of an archive, from a file or from a pipe that is still being written.
final class ArchiveSource {
    private let descriptor: Int32
    private let shouldContinue: @Sendable () -> Bool
    /// The bytes read ahead to detect the format.
    private var peeked: [UInt8] = []
    /// Holds the most recent chunk while libarchive reads it.
    private let chunkBuffer = UnsafeMutableRawBufferPointer.allocate(byteCount: chunkBytes, alignment: 16)

    /// Whether the input has reached end of file.
    private(set) var isAtEnd = false
    /// The `errno` value of a failed read, if any.
    private(set) var errorCode: Int32?
    /// Whether the caller cancelled reading.
    private(set) var isCancelled = false
    /// The error of the xz decoder or the zstd window check, if any.
    private(set) var decompressionError: ArchiveError?
    private lazy var xzDecoder = peek(XZDecoder.magic.count) == XZDecoder.magic ? XZDecoder() : nil
    private var zstdChecker = ZstdWindowChecker()

    private static let chunkBytes = 128 << 10
    /// The interval between cancellation checks while no input arrives.
    private static let pollIntervalMilliseconds: Int32 = 250
    /// Limits on the bytes drained after the end of an archive, and on the wait for them. tar pads its last block with
    /// zeros and would fail if nobody read them.
    private static let maxPaddingBytes = 64 << 20
    private static let maxPaddingPolls = 8

    /// The caller keeps ownership of `descriptor`. `shouldContinue` is polled while reading. `prefix` is what
    /// the caller has already read from it.
    init(_ descriptor: Int32, after prefix: [UInt8] = [], while shouldContinue: @escaping @Sendable () -> Bool) {
        peeked = prefix
        self.descriptor = descriptor
        self.shouldContinue = shouldContinue
    }

    deinit { chunkBuffer.deallocate() }

    /// Returns up to `count` leading bytes without consuming them.
    func peek(_ count: Int) -> [UInt8] {
        while peeked.count < count {
            var more = [UInt8](repeating: 0, count: count - peeked.count)
            let readCount = more.withUnsafeMutableBytes { readFromDescriptor(into: $0) } ?? 0
            if readCount == 0 { break }
            peeked += more.prefix(readCount)
        }
        return Array(peeked.prefix(count))
    }

    /// Returns the next chunk, decompressed if the input is xz: empty at the end, nil on error. It is valid until the
    /// next call.
    func nextChunk() -> UnsafeRawBufferPointer? {
        guard let chunk = readDecodedChunk() else { return nil }
        guard zstdChecker.scan(chunk) else {
            decompressionError = .memoryLimitExceeded
            return nil
        }
        return chunk
    }

    private func readDecodedChunk() -> UnsafeRawBufferPointer? {
        guard let xzDecoder else { return readRawChunk() }
        do throws(XZDecoder.Failure) {
            return try xzDecoder.nextChunk(from: readRawChunk)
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

    /// Reads the available bytes into `buffer`. Returns 0 at the end, or nil on error.
    func read(into buffer: UnsafeMutableRawBufferPointer) -> Int? {
        guard peeked.isEmpty else {
            let count = min(peeked.count, buffer.count)
            buffer.copyBytes(from: peeked.prefix(count))
            peeked.removeFirst(count)
            return count
        }
        return readFromDescriptor(into: buffer)
    }

    /// Reads and discards the padding after the end of the archive.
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

    /// Waits up to one poll interval for input, and returns whether there is any. A regular file is always readable.
    private func waitUntilReadable() -> Bool {
        var pollDescriptor = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        return poll(&pollDescriptor, 1, Self.pollIntervalMilliseconds) > 0
    }
}
