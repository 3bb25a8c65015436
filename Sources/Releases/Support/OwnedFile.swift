internal import CLinux
internal import Glibc

/// A file descriptor that is closed at the end of its life.
struct OwnedFile: ~Copyable, Sendable {
    let number: Int32

    init(_ number: Int32) { self.number = number }

    deinit { close(number) }

    /// Hands the descriptor over: from here on the caller closes it.
    consuming func take() -> Int32 {
        let number = number
        discard self
        return number
    }

    /// The file's description, or the number of the error.
    borrowing func status() -> Result<stat, SystemCode> {
        var status = stat()
        return fstat(number, &status) == 0 ? .success(status) : .failure(SystemCode(errno))
    }
}

/// The number of an error of the system.
struct SystemCode: Error, Equatable {
    let number: Int32

    init(_ number: Int32) { self.number = number }
}

/// How much of a file is held in memory while it is copied or hashed.
let chunkBytes = 128 << 10

/// Calls until the call is not interrupted by a signal; gives what it returned, or the error.
func uninterrupted<Count: SignedInteger>(_ call: () -> Count) -> Result<Count, SystemCode> {
    while true {
        let result = call()
        if result >= 0 { return .success(result) }
        let code = errno
        if code != EINTR { return .failure(SystemCode(code)) }
    }
}

/// Reads up to `buffer.count` bytes from where the descriptor stands; 0 at the end.
func readPiece(_ descriptor: Int32, into buffer: UnsafeMutableRawBufferPointer) -> Result<Int, SystemCode> {
    uninterrupted { read(descriptor, buffer.baseAddress, buffer.count) }
}

/// Reads `count` bytes from where the descriptor stands; fewer if it ends before.
func readBytes(_ descriptor: Int32, count: Int) -> Result<[UInt8], SystemCode> {
    var failure: SystemCode?
    let bytes = [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
        while filled < buffer.count {
            let rest = UnsafeMutableRawBufferPointer(rebasing: UnsafeMutableRawBufferPointer(buffer)[filled...])
            switch readPiece(descriptor, into: rest) {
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
func writeAll(_ descriptor: Int32, _ bytes: UnsafeRawBufferPointer) -> Result<Void, SystemCode> {
    var rest = bytes
    while !rest.isEmpty {
        switch uninterrupted({ write(descriptor, rest.baseAddress, rest.count) }) {
        case .success(0): return .failure(SystemCode(EIO))
        case .success(let count): rest = UnsafeRawBufferPointer(rebasing: rest[count...])
        case .failure(let code): return .failure(code)
        }
    }
    return .success(())
}

/// Writes all of `bytes` from this place of the file on.
func writeAll(_ descriptor: Int32, _ bytes: UnsafeRawBufferPointer, at offset: UInt64) -> Result<Void, SystemCode> {
    var written = 0
    while written < bytes.count {
        let rest = UnsafeRawBufferPointer(rebasing: bytes[written...])
        let place = off_t(offset) + off_t(written)
        switch uninterrupted({ pwrite(descriptor, rest.baseAddress, rest.count, place) }) {
        case .success(0): return .failure(SystemCode(EIO))
        case .success(let count): written += count
        case .failure(let code): return .failure(code)
        }
    }
    return .success(())
}
