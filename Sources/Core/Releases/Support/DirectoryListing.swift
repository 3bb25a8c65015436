internal import CLinux
internal import Glibc
internal import SystemPackage

/// The names in a directory, packed into one buffer because there may be 100,000.
///
/// Names are sorted bytewise, with a trailing slash on directories, so that a depth-first walk yields paths in manifest
/// order.
struct DirectoryListing {
    private struct Item {
        var start: UInt32
        var count: UInt16
    }

    private var bytes: [UInt8] = []
    private var items: [Item] = []

    var count: Int { items.count }
    /// The names that are valid UTF-8, with a trailing slash on directories.
    var markedNames: [String] { items.compactMap { String(validating: slice($0), as: UTF8.self) } }

    /// Lists a directory, omitting `.` and `..`.
    static func read(_ directory: borrowing OwnedFile) throws(Errno) -> DirectoryListing {
        // Open a separate descriptor: fdopendir takes ownership of it, and it needs its own read position.
        let copy = openat(directory.fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard copy >= 0 else { throw Errno(rawValue: errno) }
        guard let stream = fdopendir(copy) else {
            let code = errno
            close(copy)
            throw Errno(rawValue: code)
        }
        defer { closedir(stream) }
        var list = DirectoryListing()
        while true {
            errno = 0
            guard let entry = readdir(stream) else {
                guard errno == 0 else { throw Errno(rawValue: errno) }
                list.sort()
                return list
            }
            list.add(entry, in: copy)
        }
    }

    /// The name at `index`, without a trailing slash; nil if it is not valid UTF-8.
    subscript(index: Int) -> String? { String(validating: name(at: index), as: UTF8.self) }

    /// Returns the name at `index` for display, with invalid UTF-8 replaced by �.
    func displayName(at index: Int) -> String { String(decoding: name(at: index), as: UTF8.self) }

    private func name(at index: Int) -> ArraySlice<UInt8> {
        let name = slice(items[index])
        return name.last == UInt8(ascii: "/") ? name.dropLast() : name
    }

    private mutating func add(_ entry: UnsafeMutablePointer<dirent>, in directory: Int32) {
        let offset = MemoryLayout<dirent>.offset(of: \dirent.d_name) ?? 0
        let name = UnsafeRawPointer(entry).advanced(by: offset).assumingMemoryBound(to: CChar.self)
        let found = UnsafeRawBufferPointer(start: name, count: strlen(name))
        if found.elementsEqual(".".utf8) || found.elementsEqual("..".utf8) { return }
        let start = bytes.count
        bytes.append(contentsOf: found)
        if Self.resolvesToDirectory(name, type: Int(entry.pointee.d_type), in: directory) {
            bytes.append(UInt8(ascii: "/"))
        }
        items.append(Item(start: UInt32(start), count: UInt16(bytes.count - start)))
    }

    /// Follows symbolic links, because the target's type decides the sort order. Also handles file systems that report
    /// no type.
    private static func resolvesToDirectory(_ name: UnsafePointer<CChar>, type: Int, in directory: Int32) -> Bool {
        guard type == Int(DT_LNK) || type == Int(DT_UNKNOWN) else { return type == Int(DT_DIR) }
        return (try? Stat(name, relativeTo: FileDescriptor(rawValue: directory), flags: []))?.type == .directory
    }

    private mutating func sort() {
        // The closure must not capture `self` during the sort, which would copy the listing.
        let bytes = bytes
        items.sort { left, right in
            bytes.withUnsafeBytes { all in
                let (leftCount, rightCount) = (Int(left.count), Int(right.count))
                let start = all.baseAddress.map { ($0 + Int(left.start), $0 + Int(right.start)) }
                let order = start.map { memcmp($0.0, $0.1, min(leftCount, rightCount)) } ?? 0
                return order == 0 ? leftCount < rightCount : order < 0
            }
        }
    }

    private func slice(_ item: Item) -> ArraySlice<UInt8> { bytes[Int(item.start)...].prefix(Int(item.count)) }
}
