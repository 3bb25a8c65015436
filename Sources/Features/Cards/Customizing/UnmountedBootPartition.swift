internal import Glibc
internal import LinuxPlatform
internal import Settings
internal import SystemPackage

/// The boot partition of a card image or block device, accessed through mtools without mounting and without root.
final class UnmountedBootPartition: BootPartition {
    let path: String
    let kind: CardReport.Kind
    /// The absolute path, without symbolic links.
    private let resolvedPath: String
    private let mtools: Mtools
    /// Held open until all writes are done. On a device this is an exclusive open (open(2), O_EXCL): a desktop
    /// automounts a card as soon as it is closed, and would then access it concurrently with mtools.
    private let lockDescriptor: Descriptor

    /// Opens and locks the disk at `path`. Throws if it is not a Bramble image, is truncated, or is not writable.
    init(_ path: String) throws(FileEditError) {
        let isDevice = (try? Stat(path))?.type == .blockSpecial
        // Opening a mounted device fails with EBUSY (open(2)).
        let descriptor = open(path, O_RDWR | O_CLOEXEC | (isDevice ? O_EXCL : 0))
        guard descriptor >= 0 else { throw CardAccess.lastError("write", path) }
        lockDescriptor = Descriptor(owning: descriptor)
        try Self.acquireLock(descriptor, path)
        var firstSector = [UInt8](repeating: 0, count: PartitionTable.mbrSize)
        let count = Glibc.read(descriptor, &firstSector, firstSector.count)
        guard count >= 0 else { throw CardAccess.lastError("read", path) }
        let diskSize = lseek(descriptor, 0, Int32(SEEK_END))
        guard diskSize >= 0 else { throw CardAccess.lastError("read", path) }
        let partitionOffset = try PartitionTable.firstPartitionOffset(
            in: Array(firstSector.prefix(count)), diskSize: UInt64(diskSize), file: path)
        self.path = path
        kind = isDevice ? .card : .image
        resolvedPath = RealPath.resolve(path)
        mtools = try Mtools(disk: resolvedPath, offset: partitionOffset)
    }

    /// Locks out other runs of this command. Uses fcntl(2) so as not to conflict with the flock(2) locks of mtools.
    private static func acquireLock(_ descriptor: Int32, _ path: String) throws(FileEditError) {
        var lock = flock()
        lock.l_type = Int16(F_WRLCK)
        guard fcntl(descriptor, F_SETLK, &lock) < 0, errno == EAGAIN || errno == EACCES else { return }
        throw CardAccess.lockedError(path)
    }

    func read(_ file: String) async throws(FileEditError) -> [UInt8]? {
        // mcopy reports a missing file like any other error, so check with mdir first.
        guard try await mtools.listRoot().contains(where: { $0.lowercased() == file }) else { return nil }
        try await mtools.run("mcopy", ["-n", "::\(file)", mtools.scratchPath("read")])
        return try CardAccess.contents(of: mtools.scratchPath("read"))
    }

    /// Copies all files to the partition under temporary names, then renames them over the old ones.
    func write(_ files: [CardFile], removing names: [String]) async throws(FileEditError) -> Bool {
        var didRestrict = false
        do throws(FileEditError) {
            try await rejectDirectories(files)
            // Clean up after a run that was killed.
            await removeTemporaryFiles()
            // Not undone if the copy runs out of space: the partial data stays readable in the free blocks.
            if files.contains(where: \.isSecret) { didRestrict = try restrictPermissions() }
            for file in files { try mtools.writeScratchFile("\(file.name).new", file.bytes) }
            if !files.isEmpty {
                try await mtools.run(
                    "mcopy", ["-D", "o"] + files.map { mtools.scratchPath("\($0.name).new") } + ["::"])
            }
        } catch {
            let exception = didRestrict ? ", except that only its owner can read it now" : ""
            throw error.appending(await removeTemporaryFiles(), "Nothing was changed\(exception).")
        }
        for (index, file) in files.enumerated() {
            do throws(FileEditError) {
                try await mtools.run("mren", ["-D", "o", "::\(file.name).new", "::\(file.name)"])
            } catch {
                throw error.appending(await removeTemporaryFiles(), files.prefix(index).partialWriteMessage())
            }
        }
        for (index, name) in names.enumerated() {
            do throws(FileEditError) {
                try await mtools.run("mdel", ["::\(name)"])
            } catch {
                throw error.appending(files.partialWriteMessage(removing: names.prefix(index)))
            }
        }
        for file in files where (try? await read(file.name)) != file.bytes {
            throw FileEditError(
                "\(path): \(file.name) has changed since it was written: the card or the disk is failing. "
                    + "Write the image again, then run this again.")
        }
        return didRestrict
    }

    /// Removes group and world permissions from an image file, and returns whether it had any.
    private func restrictPermissions() throws(FileEditError) -> Bool {
        guard let status = try? Stat(resolvedPath), status.type == .regular, status.permissions.rawValue & 0o077 != 0
        else {
            return false
        }
        guard chmod(resolvedPath, status.permissions.rawValue & 0o7700) == 0 else {
            throw FileEditError(
                "other users can read \(path), and you can't change that because it belongs to somebody else. A secret isn't safe "
                    + "there. Use a copy of your own.")
        }
        return true
    }

    /// Throws if a directory has the name of a file to write, because the file would be moved into it. mdir marks
    /// directories with a trailing slash.
    private func rejectDirectories(_ files: [CardFile]) async throws(FileEditError) {
        let folders = files.flatMap { ["\($0.name)/", "\($0.name).new/"] }
        guard let folder = try await mtools.listRoot().first(where: { folders.contains($0.lowercased()) }) else {
            return
        }
        throw FileEditError("\(path): \(TerminalText.escape(folder)) isn't a file. Remove or rename it.")
    }

    /// Deletes leftover `.new` files. Returns a warning if some may remain, and nil otherwise.
    @discardableResult
    private func removeTemporaryFiles() async -> String? {
        let temporaryNames = CardFile.allNames.map { "\($0).new" }
        for name in (try? await mtools.listRoot()) ?? [] where temporaryNames.contains(name.lowercased()) {
            _ = try? await mtools.run("mdel", ["::\(name)"])
        }
        let remaining = try? await mtools.listRoot().filter { temporaryNames.contains($0.lowercased()) }
        return remaining?.isEmpty == true
            ? nil : "Unfinished files may be left on it; their names end in .new."
    }
}

/// Parses a disk's master boot record (MBR).
enum PartitionTable {
    static let mbrSize = 512
    private static let sectorSize: UInt64 = 512
    /// The disk signature of Bramble's images, set in image/card/genimage.cfg.
    private static let diskSignature: [UInt8] = [0x42, 0x4D, 0x52, 0x42]
    /// The magic numbers of compressed files, each with the command that decompresses it.
    private static let compressionFormats: [(magic: [UInt8], command: String)] = [
        ([0xFD, 0x37, 0x7A, 0x58, 0x5A, 0x00], "xz --decompress --keep"), ([0x1F, 0x8B], "gunzip --keep"),
        ([0x50, 0x4B, 0x03, 0x04], "unzip"),
    ]

    /// Validates the MBR and returns the byte offset of the first partition.
    static func firstPartitionOffset(in firstSector: [UInt8], diskSize: UInt64, file: String) throws(FileEditError)
        -> UInt64
    {
        if let format = compressionFormats.first(where: { firstSector.starts(with: $0.magic) }) {
            throw FileEditError(
                "\(file) is compressed. Use the .img file next to it; if there is none, `\(format.command) \(file)` makes it."
            )
        }
        guard firstSector.count == mbrSize, firstSector[510] == 0x55, firstSector[511] == 0xAA else {
            throw FileEditError("\(file) isn't a card image: it has no partition table.")
        }
        guard Array(firstSector[440..<444]) == diskSignature else {
            // The offsets of the file system type in a FAT12/FAT16 and a FAT32 boot sector.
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
                type: entry[entry.startIndex + 4], firstSector: littleEndian32(entry, 8),
                sectorCount: littleEndian32(entry, 12)
            )
        }
        let end = partitions.filter { $0.type != 0 }.map { ($0.firstSector + $0.sectorCount) * sectorSize }.max() ?? 0
        guard end <= diskSize else {
            throw FileEditError(
                "\(file) is incomplete: it has \(diskSize) of \(end) bytes. Copy or unpack it again.")
        }
        guard partitions[0].type == 0x0C, partitions[0].firstSector > 0 else {
            throw FileEditError(
                "\(file): the first partition isn't FAT, as on Bramble's cards. Write the image again.")
        }
        return partitions[0].firstSector * sectorSize
    }

    private static func littleEndian32(_ entry: ArraySlice<UInt8>, _ offset: Int) -> UInt64 {
        (0..<4).reversed().reduce(0) { $0 << 8 | UInt64(entry[entry.startIndex + offset + $1]) }
    }
}
