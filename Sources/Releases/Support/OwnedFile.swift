internal import CLinux
internal import Glibc

/// A file descriptor that is closed when the value is destroyed.
struct OwnedFile: ~Copyable, Sendable {
    let fd: Int32

    init(_ fd: Int32) { self.fd = fd }

    deinit { close(fd) }

    /// Transfers ownership of the descriptor to the caller, who must close it.
    consuming func takeDescriptor() -> Int32 {
        let fd = fd
        discard self
        return fd
    }

    /// Calls `fstat`.
    borrowing func status() -> Result<stat, ErrnoError> {
        var status = stat()
        return fstat(fd, &status) == 0 ? .success(status) : .failure(ErrnoError(errno))
    }
}

/// An `errno` value as an error.
struct ErrnoError: Error, Equatable {
    let rawValue: Int32

    init(_ rawValue: Int32) { self.rawValue = rawValue }
}

/// The buffer size for copying and hashing files.
let chunkBytes = 128 << 10

/// Retries a system call while it fails with `EINTR`, and returns its result or error.
func retryingOnEINTR<Count: SignedInteger>(_ call: () -> Count) -> Result<Count, ErrnoError> {
    while true {
        let result = call()
        if result >= 0 { return .success(result) }
        let code = errno
        if code != EINTR { return .failure(ErrnoError(code)) }
    }
}

/// Reads up to `buffer.count` bytes at the current file offset. Returns 0 at end of file.
func readChunk(_ descriptor: Int32, into buffer: UnsafeMutableRawBufferPointer) -> Result<Int, ErrnoError> {
    retryingOnEINTR { read(descriptor, buffer.baseAddress, buffer.count) }
}

/// Reads `count` bytes at the current file offset, or fewer at end of file.
func readBytes(_ descriptor: Int32, count: Int) -> Result<[UInt8], ErrnoError> {
    var failure: ErrnoError?
    let bytes = [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
        while filled < buffer.count {
            let rest = UnsafeMutableRawBufferPointer(rebasing: UnsafeMutableRawBufferPointer(buffer)[filled...])
            switch readChunk(descriptor, into: rest) {
            case .success(0): return
            case .success(let read): filled += read
            case .failure(let code):
                failure = code
                return
            }
        }
    }
    return failure.map { .failure($0) } ?? .success(bytes)
}

/// Writes all of `bytes`.
func writeAll(_ descriptor: Int32, _ bytes: UnsafeRawBufferPointer) -> Result<Void, ErrnoError> {
    var rest = bytes
    while !rest.isEmpty {
        switch retryingOnEINTR({ write(descriptor, rest.baseAddress, rest.count) }) {
        case .success(0): return .failure(ErrnoError(EIO))
        case .success(let count): rest = UnsafeRawBufferPointer(rebasing: rest[count...])
        case .failure(let code): return .failure(code)
        }
    }
    return .success(())
}

/// Writes all of `bytes` at `offset`.
func writeAll(_ descriptor: Int32, _ bytes: UnsafeRawBufferPointer, at offset: UInt64) -> Result<Void, ErrnoError> {
    var written = 0
    while written < bytes.count {
        let rest = UnsafeRawBufferPointer(rebasing: bytes[written...])
        let fileOffset = off_t(offset) + off_t(written)
        switch retryingOnEINTR({ pwrite(descriptor, rest.baseAddress, rest.count, fileOffset) }) {
        case .success(0): return .failure(ErrnoError(EIO))
        case .success(let count): written += count
        case .failure(let code): return .failure(code)
        }
    }
    return .success(())
}
