internal import Glibc
internal import LinuxPlatform
internal import Settings

/// An image of a card, or a card: its first partition is read and written by mtools, without mounting it and without
/// root.
final class CardDisk: CardFiles {
    let name: String
    let kind: CardReport.Kind
    private let path: String
    private let tools: Mtools
    /// Open until all is written. Of a device it is a claim (open(2), O_EXCL): a desktop mounts a card as soon as somebody
    /// has closed it, and would read and write below mtools.
    private let claim: Descriptor

    /// The disk at `path`; throws if it is none of ours, is cut, or may not be written.
    init(_ path: String) throws(FileRefusal) {
        var status = stat()
        let isDevice = stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFBLK
        // A device that is mounted is refused with EBUSY (open(2)).
        let number = open(path, O_RDWR | O_CLOEXEC | (isDevice ? O_EXCL : 0))
        guard number >= 0 else { throw CardPlaces.current("write", path) }
        claim = Descriptor(owning: number)
        try Self.claim(number, path)
        var head = [UInt8](repeating: 0, count: PartitionTable.byteCount)
        let count = Glibc.read(number, &head, head.count)
        guard count >= 0 else { throw CardPlaces.current("read", path) }
        let length = lseek(number, 0, Int32(SEEK_END))
        guard length >= 0 else { throw CardPlaces.current("read", path) }
        let start = try PartitionTable.start(
            in: Array(head.prefix(count)), length: UInt64(length), file: path)
        name = path
        kind = isDevice ? .card : .image
        self.path =
            realpath(path, nil).map { real in
                defer { free(real) }
                return String(cString: real)
            } ?? path
        tools = try Mtools(disk: self.path, start: start)
    }

    /// Keeps other runs away. mtools has locks of its own (flock(2)), and these are of another kind (fcntl(2)), so that the two
    /// do not meet.
    private static func claim(_ number: Int32, _ path: String) throws(FileRefusal) {
        var lock = flock()
        lock.l_type = Int16(F_WRLCK)
        guard fcntl(number, F_SETLK, &lock) < 0, errno == EAGAIN || errno == EACCES else { return }
        throw CardPlaces.isInUse(path)
    }

    func read(_ file: String) throws(FileRefusal) -> [UInt8]? {
        // mcopy says of a file that is not there what it says of other trouble: mdir is asked first.
        guard try tools.names().contains(where: { $0.lowercased() == file }) else { return nil }
        try tools.run("mcopy", ["-n", "::\(file)", tools.file("read")])
        return try CardPlaces.bytes(of: tools.file("read"))
    }

    /// All go onto the partition under other names first, as far as there is room, and then take the old ones' places.
    func write(_ files: [CardFile], removing names: [String]) throws(FileRefusal) -> Bool {
        var isHidden = false
        do throws(FileRefusal) {
            try check(files)
            // What a run has left that was killed.
            discard()
            // It stays so if there is no room: what was written is then free, and can be read until something else is there.
            if files.contains(where: \.isSecret) { isHidden = try hide() }
            for file in files { try tools.make("\(file.name).new", file.bytes) }
            if !files.isEmpty {
                try tools.run("mcopy", ["-D", "o"] + files.map { tools.file("\($0.name).new") } + ["::"])
            }
        } catch {
            let changed = isHidden ? ", except that only its owner can read it now" : ""
            throw error.adding(discard(), "Nothing was changed\(changed).")
        }
        for (index, file) in files.enumerated() {
            do throws(FileRefusal) {
                try tools.run("mren", ["-D", "o", "::\(file.name).new", "::\(file.name)"])
            } catch {
                throw error.adding(discard(), files.prefix(index).replaced())
            }
        }
        for (index, name) in names.enumerated() {
            do throws(FileRefusal) {
                try tools.run("mdel", ["::\(name)"])
            } catch {
                throw error.adding(files.replaced(removing: names.prefix(index)))
            }
        }
        for file in files where (try? read(file.name)) != file.bytes {
            throw FileRefusal(
                "\(name): \(file.name) has changed since it was written: the card or the disk is failing. "
                    + "Write the image again, then run this again.")
        }
        return isHidden
    }

    /// Lets nobody but its owner read an image from now on, and answers whether others could before.
    private func hide() throws(FileRefusal) -> Bool {
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_mode & 0o077 != 0 else {
            return false
        }
        guard chmod(path, status.st_mode & 0o7700) == 0 else {
            throw FileRefusal(
                "other users can read \(name), and you can't change that because it belongs to somebody else. A secret isn't safe "
                    + "there. Use a copy of your own.")
        }
        return true
    }

    /// Throws if there is a folder where a file is to be: what is to replace it would go into it. mdir puts a slash behind it.
    private func check(_ files: [CardFile]) throws(FileRefusal) {
        let folders = files.flatMap { ["\($0.name)/", "\($0.name).new/"] }
        guard let folder = try tools.names().first(where: { folders.contains($0.lowercased()) }) else { return }
        throw FileRefusal("\(name): \(VisibleText.of(folder)) isn't a file. Remove or rename it.")
    }

    /// Takes away what has not got into place; says so if it can't.
    @discardableResult
    private func discard() -> String? {
        let temporary = CardFile.names.map { "\($0).new" }
        for name in (try? tools.names()) ?? [] where temporary.contains(name.lowercased()) {
            _ = try? tools.run("mdel", ["::\(name)"])
        }
        let rest = try? tools.names().filter { temporary.contains($0.lowercased()) }
        return rest?.isEmpty == true
            ? nil : "Unfinished files may be left on it; their names end in .new."
    }
}

/// What the first sector of a disk says (the MBR).
enum PartitionTable {
    static let byteCount = 512
    private static let sector: UInt64 = 512
    /// Bramble's disks have this one: image/card/genimage.cfg.
    private static let signature: [UInt8] = [0x42, 0x4D, 0x52, 0x42]
    /// How packed files begin, and what unpacks them.
    private static let packings: [(head: [UInt8], command: String)] = [
        ([0xFD, 0x37, 0x7A, 0x58, 0x5A, 0x00], "xz --decompress --keep"), ([0x1F, 0x8B], "gunzip --keep"),
        ([0x50, 0x4B, 0x03, 0x04], "unzip"),
    ]

    /// Where the first partition begins (bytes).
    static func start(in head: [UInt8], length: UInt64, file: String) throws(FileRefusal) -> UInt64 {
        if let packing = packings.first(where: { head.starts(with: $0.head) }) {
            throw FileRefusal(
                "\(file) is compressed. Use the .img file next to it; if there is none, `\(packing.command) \(file)` makes it."
            )
        }
        guard head.count == byteCount, head[510] == 0x55, head[511] == 0xAA else {
            throw FileRefusal("\(file) isn't a card image: it has no partition table.")
        }
        guard Array(head[440..<444]) == signature else {
            // Where FAT12, FAT16 and FAT32 have their names.
            if [54, 82].contains(where: { head[$0...].starts(with: "FAT".utf8) }) {
                throw FileRefusal(
                    "\(file) is only one partition. Use the whole card, such as /dev/sdb.")
            }
            throw FileRefusal(
                "\(file) is an image, but not Bramble's: it has a different disk signature.")
        }
        let partitions = (0..<4).map { index in
            let entry = head[(446 + 16 * index)..<(462 + 16 * index)]
            return (kind: entry[entry.startIndex + 4], start: number(entry, 8), count: number(entry, 12))
        }
        let end = partitions.filter { $0.kind != 0 }.map { ($0.start + $0.count) * sector }.max() ?? 0
        guard end <= length else {
            throw FileRefusal(
                "\(file) is incomplete: it has \(length) of \(end) bytes. Copy or unpack it again.")
        }
        guard partitions[0].kind == 0x0C, partitions[0].start > 0 else {
            throw FileRefusal(
                "\(file): the first partition isn't FAT, as on Bramble's cards. Write the image again.")
        }
        return partitions[0].start * sector
    }

    private static func number(_ entry: ArraySlice<UInt8>, _ offset: Int) -> UInt64 {
        (0..<4).reversed().reduce(0) { $0 << 8 | UInt64(entry[entry.startIndex + offset + $1]) }
    }
}
