internal import ClusterState
internal import Glibc
internal import LinuxPlatform
internal import Synchronization

/// A small file in the data directory that survives damage, and is never mistaken for one that wasn't written.
///
///     NAME           the primary, in the format that earlier versions read and write
///     NAME.copy      a line with a checksum, then the same bytes
///     NAME.damaged   the last primary that was found damaged; likewise NAME.copy.damaged
///
/// The state file `inventory` lists those that exist, which reveals the loss of both copies. Earlier versions change
/// only primaries: see ``LastWriter``.
struct StateFile {
    let kind: StateFileKind
    private let directory: String
    /// The files by path, if they are read from an archive instead of the disk.
    private let archive: [String: [UInt8]]?

    /// Serializes writes and repairs. Reads take no lock.
    private static let lock = Mutex(())
    /// What this process last wrote or verified, by path.
    private static let remembered = Mutex([String: [UInt8]]())

    init(_ kind: StateFileKind, in directory: String, archive: [String: [UInt8]]? = nil) {
        (self.kind, self.directory, self.archive) = (kind, directory, archive)
    }

    var path: String { directory + "/" + kind.rawValue }
    private var copyPath: String { path + ".copy" }
    private var reserve: DiskReserve { .state(in: directory) }

    /// Whether either copy exists, be it damaged.
    var exists: Bool { access(path, F_OK) == 0 || access(copyPath, F_OK) == 0 }

    // MARK: Reading

    /// Reads the file as text; see `readBytes`.
    func read() throws(NodeFilesError) -> String? { try readBytes().map { String(decoding: $0, as: UTF8.self) } }

    /// Returns the intact contents, and writes nothing. Nil if the file was never written, or has been removed.
    /// Throws `lost` if no intact copy is left.
    func readBytes() throws(NodeFilesError) -> [UInt8]? {
        let found = try inspect()
        if found.isLost { throw .lost(path) }
        return found.contents
    }

    /// Both copies as they are on the disk, and the contents that follow from them.
    private struct Inspection {
        let primary: [UInt8]?
        let copy: [UInt8]?
        var contents: [UInt8]?
        var isLost = false
    }

    private func inspect() throws(NodeFilesError) -> Inspection {
        var found = Inspection(primary: try load(path), copy: try load(copyPath))
        let copy = found.copy.flatMap(Self.unframe)
        // A matching temporary copy is left by a power cut between the two renames.
        if let primary = found.primary,
            primary == copy || primary == (try? load(copyPath + ".new")).flatMap(Self.unframe)
        {
            found.contents = primary
            return found
        }
        let writer = lastWriter
        if writer == .earlierVersion, found.primary == nil, kind.isRemovable { return found }
        let primary = found.primary.flatMap { kind.isWellFormed($0) ? $0 : nil }
        if writer == .earlierVersion, kind.grantsAccess {
            // The copy may lack a revocation.
            found.contents = primary
        } else {
            let isCutOff = writer == .unknown && !kind.grantsAccess && copy?.starts(with: primary ?? []) == true
            found.contents =
                isCutOff || writer == .thisVersion && !kind.prefersPrimary ? copy ?? primary : primary ?? copy
        }
        found.isLost = found.contents == nil && (found.primary != nil || found.copy != nil || isExpected)
        return found
    }

    func evictCache() {
        for path in [path, copyPath] {
            let file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
            guard file >= 0 else { continue }
            _ = posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED)
            close(file)
        }
    }

    var lastWriter: LastWriter {
        let identity = StateFile(.identity, in: directory)
        return LastWriter(
            identity: try? load(identity.path), copy: (try? load(identity.copyPath)).flatMap(Self.unframe))
    }

    /// Returns a file's bytes; nil if it is missing, and a zero byte if the disk can't deliver them.
    private func load(_ path: String) throws(NodeFilesError) -> [UInt8]? {
        if let archive { return archive[path] }
        do throws(SystemError) { return try WholeFile.read(path, limit: 1 << 26) } catch {
            if error.code == ENOENT { return nil }
            guard [EIO, EUCLEAN, EBADMSG, ESTALE].contains(error.code) else { throw NodeFilesError(error) }
            return [0]
        }
    }

    static func frame(_ bytes: [UInt8]) -> [UInt8] {
        let checksum = String(Checksum64.of(bytes), radix: 16)
        return Array("bramble-copy 1 \(String(repeating: "0", count: 16 - checksum.count))\(checksum)\n".utf8) + bytes
    }

    private static func unframe(_ file: [UInt8]) -> [UInt8]? {
        let bytes = Array(file.dropFirst(frame([]).count))
        return frame(bytes) == file ? bytes : nil
    }

    // MARK: Writing

    func write(_ text: String) throws(NodeFilesError) { try write(Array(text.utf8)) }

    /// Returns once both copies are durable. If the disk and the reserve are full, neither changes.
    func write(_ bytes: [UInt8]) throws(NodeFilesError) {
        try Self.locked { () throws(SystemError) in
            try writeCopies(bytes)
            // The next write or repair tries again.
            try? setListed(true)
        }
    }

    private func writeCopies(_ bytes: [UInt8]) throws(SystemError) {
        let primary = try AtomicFile.prepare(bytes, for: path, mode: kind.mode, reserve: reserve)
        let copy = try AtomicFile.prepare(Self.frame(bytes), for: copyPath, mode: kind.mode, reserve: reserve)
        try primary.commit()
        try copy.commit()
        remember(bytes)
    }

    /// Overwrites the intact copies in place.
    ///
    /// A full disk has no space for a temporary file, and a node that can't increment its boot counter can't serve. The
    /// file must fit in one sector, which an SD card writes atomically.
    func overwrite(with text: String) throws(NodeFilesError) {
        let copies = [(copyPath, Self.frame(Array(text.utf8))), (path, Array(text.utf8))].filter {
            (try? load($0.0))?.isEmpty == false
        }
        guard !copies.isEmpty else { throw .system("write \(path)", ENOSPC) }
        for (path, bytes) in copies {
            let file = open(path, O_WRONLY | O_CLOEXEC)
            guard file >= 0 else { throw .fromErrno("write \(path)") }
            defer { close(file) }
            let written = pwrite(file, bytes, bytes.count, 0)
            if (0..<bytes.count).contains(written) { throw .system("write \(path)", ENOSPC) }
            guard written == bytes.count, ftruncate(file, off_t(written)) == 0, fsync(file) == 0 else {
                throw .fromErrno("write \(path)")
            }
        }
    }

    private func remember(_ bytes: [UInt8]?) { Self.remembered.withLock { $0[path] = bytes } }

    /// Removes the file, or renames its primary to `backupPath`.
    func remove(keepingAs backupPath: String? = nil) throws(NodeFilesError) {
        try Self.locked { () throws(SystemError) in
            // This frees the room that the inventory needs.
            try AtomicFile.remove(copyPath, into: reserve)
            try setListed(false)
            remember(nil)
            if let backupPath, exists { try AtomicFile.move(path, to: backupPath) }
            try AtomicFile.remove(path, into: reserve)
        }
    }

    private static func locked(_ body: () throws(SystemError) -> Void) throws(NodeFilesError) {
        do throws(SystemError) { try lock.withLock { _ throws(SystemError) in try body() } } catch {
            throw NodeFilesError(error)
        }
    }

    // MARK: Repair

    /// Makes both copies equal, and puts damaged ones aside. A lost file stays lost until it is written or removed.
    /// - Parameter fromMemory: Whether to rewrite a lost file with what this process last knew of it.
    /// - Returns: Whether a copy was damaged or missing, and has been rewritten from the other.
    func repair(fromMemory: Bool = false) throws(NodeFilesError) -> Bool {
        try Self.lock.withLock { _ throws(NodeFilesError) in
            var found = try inspect()
            if found.isLost, fromMemory { found.contents = Self.remembered.withLock { $0[path] } }
            remember(found.contents)
            do throws(SystemError) { return try repair(found) } catch { throw NodeFilesError(error) }
        }
    }

    private func repair(_ found: Inspection) throws(SystemError) -> Bool {
        if found.primary != nil, found.primary != found.contents { Self.putAside(path) }
        guard let contents = found.contents else {
            if found.isLost, found.copy != nil { Self.putAside(copyPath) }
            try setListed(found.isLost)
            // An outdated copy must be gone before copies are trusted again.
            if found.copy != nil { try AtomicFile.remove(copyPath) }
            return false
        }
        let isCopyDamaged = found.copy.map { Self.unframe($0) == nil } ?? (inventory?.contains(kind.rawValue) == true)
        if isCopyDamaged, found.copy != nil { Self.putAside(copyPath) }
        if found.primary != contents || found.copy != Self.frame(contents) { try writeCopies(contents) }
        try setListed(true)
        return found.primary != contents || isCopyDamaged
    }

    /// A hard link needs no room, and keeps the original until it is replaced.
    private static func putAside(_ path: String) {
        unlink(path + ".damaged")
        link(path, path + ".damaged")
    }

    // MARK: Inventory

    private var inventory: Set<String>? {
        (try? StateFile(.inventory, in: directory, archive: archive).read()).map {
            Set($0.split(separator: "\n").map(String.init))
        }
    }

    /// Whether the file has been written, according to other files.
    private var isExpected: Bool {
        guard kind != .inventory else { return false }
        // A repair lists the identity last, so an inventory without it is incomplete.
        let names = inventory ?? []
        if names.contains(kind.rawValue) { return true }
        return !names.contains(StateFileKind.identity.rawValue)
            && kind.isImplied { (try? load("\(directory)/\($0)")) != nil }
    }

    private func setListed(_ isListed: Bool) throws(SystemError) {
        let names = inventory ?? []
        guard kind != .inventory, names.contains(kind.rawValue) != isListed else { return }
        let lines = names.symmetricDifference([kind.rawValue]).sorted().map { $0 + "\n" }
        try StateFile(.inventory, in: directory).writeCopies(Array(lines.joined().utf8))
    }
}
