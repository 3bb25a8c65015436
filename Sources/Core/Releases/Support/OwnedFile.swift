internal import CLinux
internal import Glibc
internal import SystemPackage

/// A file descriptor that is closed when the value is destroyed.
///
/// swift-system has no owning descriptor type. `fd` is a raw value, because most callers pass it to `openat`, `fsync`
/// and other calls that swift-system doesn't wrap.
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
    borrowing func status() throws(Errno) -> Stat { try Stat(FileDescriptor(rawValue: fd)) }
}

/// The buffer size for copying and hashing files.
let chunkBytes = 128 << 10

extension Errno {
    /// Converts an error from `FileDescriptor`, whose methods use untyped throws but throw only `Errno`.
    init(_ error: any Error) { self = error as? Errno ?? .ioError }
}

extension FileDescriptor {
    /// Reads `count` bytes from the start of the file, or fewer if it is shorter.
    func readPrefix(count: Int) throws(Errno) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        let filled = try bytes.withUnsafeMutableBufferPointer { buffer throws(Errno) in
            try fill(UnsafeMutableRawBufferPointer(buffer), from: 0)
        }
        bytes.removeLast(count - filled)
        return bytes
    }

    /// Reads at `offset` until `buffer` is full or the file ends, and returns the byte count.
    func fill(_ buffer: UnsafeMutableRawBufferPointer, from offset: UInt64) throws(Errno) -> Int {
        var filled = 0
        do {
            while filled < buffer.count {
                let rest = UnsafeMutableRawBufferPointer(rebasing: buffer[filled...])
                let count = try read(fromAbsoluteOffset: Int64(offset) + Int64(filled), into: rest)
                if count == 0 { break }
                filled += count
            }
        } catch {
            throw Errno(error)
        }
        return filled
    }
}
