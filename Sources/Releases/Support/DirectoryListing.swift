internal import CLinux
internal import Glibc

/// The names in a directory in one block of memory: a folder may have a hundred thousand.
///
/// Their order is that of the paths below them: by bytes, with a slash at the end of the names that lead to directories.
struct DirectoryListing {
    private struct Item {
        var start: UInt32
        var count: UInt16
    }

    private var bytes: [UInt8] = []
    private var items: [Item] = []

    /// How many there are.
    var count: Int { items.count }

    /// Reads a directory; `.` and `..` are left out.
    static func read(_ directory: borrowing OwnedFile) -> Result<DirectoryListing, ErrnoError> {
        // A descriptor of its own: fdopendir takes it over, and where it stands is its own.
        let copy = openat(directory.fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard copy >= 0 else { return .failure(ErrnoError(errno)) }
        guard let stream = fdopendir(copy) else {
            let code = errno
            close(copy)
            return .failure(ErrnoError(code))
        }
        defer { closedir(stream) }
        var list = DirectoryListing()
        while true {
            errno = 0
            guard let entry = readdir(stream) else {
                let code = errno
                list.sort()
                return code == 0 ? .success(list) : .failure(ErrnoError(code))
            }
            list.add(entry, in: copy)
        }
    }

    /// The name at this place, without a slash; nil if it is not UTF-8.
    subscript(index: Int) -> String? { String(validating: name(at: index), as: UTF8.self) }

    /// The name at this place for people: what is not UTF-8 is shown as �.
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

    /// What a link leads to decides where its paths belong in the order. Some file systems don't tell the type.
    private static func resolvesToDirectory(_ name: UnsafePointer<CChar>, type: Int, in directory: Int32) -> Bool {
        guard type == Int(DT_LNK) || type == Int(DT_UNKNOWN) else { return type == Int(DT_DIR) }
        var status = stat()
        return fstatat(directory, name, &status, 0) == 0 && status.st_mode & S_IFMT == S_IFDIR
    }

    private mutating func sort() {
        // The closure must not hold the list while it is sorted: it would be copied.
        let bytes = bytes
        items.sort { left, right in
            bytes.withUnsafeBytes { all in
                let (first, second) = (Int(left.count), Int(right.count))
                let start = all.baseAddress.map { ($0 + Int(left.start), $0 + Int(right.start)) }
                let order = start.map { memcmp($0.0, $0.1, min(first, second)) } ?? 0
                return order == 0 ? first < second : order < 0
            }
        }
    }

    private func slice(_ item: Item) -> ArraySlice<UInt8> { bytes[Int(item.start)...].prefix(Int(item.count)) }
}
