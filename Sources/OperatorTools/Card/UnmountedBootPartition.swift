internal import Glibc
internal import LinuxPlatform
internal import Settings

/// An image of a card, or a card: its first partition is read and written by mtools, without mounting it and without
/// root.
final class UnmountedBootPartition: BootPartition {
    let name: String
    let kind: CardReport.Kind
    private let path: String
    private let mtools: Mtools
    /// Open until all is written. Of a device it is a claim (open(2), O_EXCL): a desktop mounts a card as soon as somebody
    /// has closed it, and would read and write below mtools.
    private let lockDescriptor: Descriptor

    /// The disk at `path`; throws if it is none of ours, is cut, or may not be written.
    init(_ path: String) throws(FileEditError) {
        var status = stat()
        let isDevice = stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFBLK
        // A device that is mounted is refused with EBUSY (open(2)).
        let descriptor = open(path, O_RDWR | O_CLOEXEC | (isDevice ? O_EXCL : 0))
        guard descriptor >= 0 else { throw CardAccess.lastError("write", path) }
        lockDescriptor = Descriptor(owning: descriptor)
        try Self.acquireLock(descriptor, path)
        var firstSector = [UInt8](repeating: 0, count: PartitionTable.mbrSize)
        let count = Glibc.read(descriptor, &firstSector, firstSector.count)
        guard count >= 0 else { throw CardAccess.lastError("read", path) }
        let length = lseek(descriptor, 0, Int32(SEEK_END))
        guard length >= 0 else { throw CardAccess.lastError("read", path) }
        let start = try PartitionTable.firstPartitionOffset(
            in: Array(firstSector.prefix(count)), diskSize: UInt64(length), file: path)
        name = path
        kind = isDevice ? .card : .image
        self.path =
            realpath(path, nil).map { real in
                defer { free(real) }
                return String(cString: real)
            } ?? path
        mtools = try Mtools(disk: self.path, offset: start)
    }

    /// Keeps other runs away. mtools has locks of its own (flock(2)), and these are of another kind (fcntl(2)), so that the two
    /// do not meet.
    private static func acquireLock(_ descriptor: Int32, _ path: String) throws(FileEditError) {
        var lock = flock()
        lock.l_type = Int16(F_WRLCK)
        guard fcntl(descriptor, F_SETLK, &lock) < 0, errno == EAGAIN || errno == EACCES else { return }
        throw CardAccess.lockedError(path)
    }

    func read(_ file: String) throws(FileEditError) -> [UInt8]? {
        // mcopy says of a file that is not there what it says of other trouble: mdir is asked first.
        guard try mtools.listRoot().contains(where: { $0.lowercased() == file }) else { return nil }
        try mtools.run("mcopy", ["-n", "::\(file)", mtools.scratchPath("read")])
        return try CardAccess.contents(of: mtools.scratchPath("read"))
    }

    /// All go onto the partition under other names first, as far as there is room, and then take the old ones' places.
    func write(_ files: [CardFile], removing names: [String]) throws(FileEditError) -> Bool {
        var didRestrict = false
        do throws(FileEditError) {
            try rejectDirectories(files)
            // What a run has left that was killed.
            removeTemporaryFiles()
            // It stays so if there is no room: what was written is then free, and can be read until something else is there.
            if files.contains(where: \.isSecret) { didRestrict = try restrictPermissions() }
            for file in files { try mtools.writeScratchFile("\(file.name).new", file.bytes) }
            if !files.isEmpty {
                try mtools.run("mcopy", ["-D", "o"] + files.map { mtools.scratchPath("\($0.name).new") } + ["::"])
            }
        } catch {
            let changed = didRestrict ? ", except that only its owner can read it now" : ""
            throw error.appending(removeTemporaryFiles(), "Nothing was changed\(changed).")
        }
        for (index, file) in files.enumerated() {
            do throws(FileEditError) {
                try mtools.run("mren", ["-D", "o", "::\(file.name).new", "::\(file.name)"])
            } catch {
                throw error.appending(removeTemporaryFiles(), files.prefix(index).partialWriteMessage())
            }
        }
        for (index, name) in names.enumerated() {
            do throws(FileEditError) {
                try mtools.run("mdel", ["::\(name)"])
            } catch {
                throw error.appending(files.partialWriteMessage(removing: names.prefix(index)))
            }
        }
        for file in files where (try? read(file.name)) != file.bytes {
            throw FileEditError(
                "\(name): \(file.name) has changed since it was written: the card or the disk is failing. "
                    + "Write the image again, then run this again.")
        }
        return didRestrict
    }

    /// Lets nobody but its owner read an image from now on, and answers whether others could before.
    private func restrictPermissions() throws(FileEditError) -> Bool {
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_mode & 0o077 != 0 else {
            return false
        }
        guard chmod(path, status.st_mode & 0o7700) == 0 else {
            throw FileEditError(
                "other users can read \(name), and you can't change that because it belongs to somebody else. A secret isn't safe "
                    + "there. Use a copy of your own.")
        }
        return true
    }

    /// Throws if there is a folder where a file is to be: what is to replace it would go into it. mdir puts a slash behind it.
    private func rejectDirectories(_ files: [CardFile]) throws(FileEditError) {
        let folders = files.flatMap { ["\($0.name)/", "\($0.name).new/"] }
        guard let folder = try mtools.listRoot().first(where: { folders.contains($0.lowercased()) }) else { return }
        throw FileEditError("\(name): \(TerminalText.escape(folder)) isn't a file. Remove or rename it.")
    }

    /// Takes away what has not got into place; says so if it can't.
    @discardableResult
    private func removeTemporaryFiles() -> String? {
        let temporary = CardFile.allNames.map { "\($0).new" }
        for name in (try? mtools.listRoot()) ?? [] where temporary.contains(name.lowercased()) {
            _ = try? mtools.run("mdel", ["::\(name)"])
        }
        let remaining = try? mtools.listRoot().filter { temporary.contains($0.lowercased()) }
        return remaining?.isEmpty == true
            ? nil : "Unfinished files may be left on it; their names end in .new."
    }
}

/// What the first sector of a disk says (the MBR).
enum PartitionTable {
    static let mbrSize = 512
    private static let sectorSize: UInt64 = 512
    /// Bramble's disks have this one: image/card/genimage.cfg.
    private static let diskSignature: [UInt8] = [0x42, 0x4D, 0x52, 0x42]
    /// How packed files begin, and what unpacks them.
    private static let compressionFormats: [(head: [UInt8], command: String)] = [
        ([0xFD, 0x37, 0x7A, 0x58, 0x5A, 0x00], "xz --decompress --keep"), ([0x1F, 0x8B], "gunzip --keep"),
        ([0x50, 0x4B, 0x03, 0x04], "unzip"),
    ]

    /// Where the first partition begins (bytes).
    static func firstPartitionOffset(in firstSector: [UInt8], diskSize: UInt64, file: String) throws(FileEditError)
        -> UInt64
    {
        if let format = compressionFormats.first(where: { firstSector.starts(with: $0.head) }) {
            throw FileEditError(
                "\(file) is compressed. Use the .img file next to it; if there is none, `\(format.command) \(file)` makes it."
            )
        }
        guard firstSector.count == mbrSize, firstSector[510] == 0x55, firstSector[511] == 0xAA else {
            throw FileEditError("\(file) isn't a card image: it has no partition table.")
        }
        guard Array(firstSector[440..<444]) == diskSignature else {
            // Where FAT12, FAT16 and FAT32 have their names.
            if [54, 82].contains(where: { firstSector[$0...].starts(with: "FAT".utf8) }) {
                throw FileEditError(
                    "\(file) is only one partition. Use the whole card, such as /dev/sdb.")
            }
            throw FileEditError(
                "\(file) is an image, but not Bramble's: it has a different disk signature.")
        }
        let partitions = (0..<4).map { index in
            let entry = firstSector[(446 + 16 * index)..<(462 + 16 * index)]
            return (
                kind: entry[entry.startIndex + 4], start: littleEndian32(entry, 8), count: littleEndian32(entry, 12)
            )
        }
        let end = partitions.filter { $0.kind != 0 }.map { ($0.start + $0.count) * sectorSize }.max() ?? 0
        guard end <= diskSize else {
            throw FileEditError(
                "\(file) is incomplete: it has \(diskSize) of \(end) bytes. Copy or unpack it again.")
        }
        guard partitions[0].kind == 0x0C, partitions[0].start > 0 else {
            throw FileEditError(
                "\(file): the first partition isn't FAT, as on Bramble's cards. Write the image again.")
        }
        return partitions[0].start * sectorSize
    }

    private static func littleEndian32(_ entry: ArraySlice<UInt8>, _ offset: Int) -> UInt64 {
        (0..<4).reversed().reduce(0) { $0 << 8 | UInt64(entry[entry.startIndex + offset + $1]) }
    }
}
