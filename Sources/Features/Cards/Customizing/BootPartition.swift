internal import Glibc
internal import LinuxPlatform
internal import Settings
internal import SystemPackage

/// Access to the files on an SD card's boot partition (the first, FAT one), mounted or not.
protocol BootPartition {
    /// The path of the image, device or mount point, as the user gave it.
    var path: String { get }
    /// Whether this is an image, a device or a mount point.
    var kind: CardReport.Kind { get }
    /// The file's bytes; nil if it doesn't exist.
    func read(_ file: String) async throws(FileEditError) -> [UInt8]?
    /// Replaces `files`, then deletes the files called `names`.
    ///
    /// If a file doesn't fit or can't be written, this throws and changes nothing. A later error lists the files that
    /// were already replaced.
    /// - Returns: Whether this call removed an image file's group and world permissions to protect a secret in `files`.
    func write(_ files: [CardFile], removing names: [String]) async throws(FileEditError) -> Bool
}

/// A file to write to the boot partition.
struct CardFile: Hashable, Sendable {
    let name: String
    let bytes: [UInt8]
    /// Whether the file contains a key or other credential.
    var isSecret = false

    /// The names of all files that a customization can write.
    static let allNames = [CardCustomization.settingsFileName] + CardPart.allCases.compactMap(\.file)
}

extension Sequence<CardFile> {
    /// Describes a partial failure, after these files were replaced and the files called `names` were removed.
    func partialWriteMessage(removing names: some Sequence<String> = []) -> String {
        let changes = [("replaced", map(\.name)), ("removed", Array(names))].filter { !$0.1.isEmpty }
            .map { "Already \($0.0): \($0.1.joined(separator: ", "))." }
        return changes.isEmpty
            ? "Nothing was changed." : (changes + ["Fix the problem, then run this again."]).joined(separator: " ")
    }
}

/// A card's boot partition, accessed through its mount point.
final class MountedBootPartition: BootPartition {
    let path: String
    let kind = CardReport.Kind.folder
    /// Holds a lock for this object's lifetime, so that two runs can't write at once.
    private let lockDescriptor: Descriptor

    init(_ path: String) throws(FileEditError) {
        self.path = path.count > 1 && path.hasSuffix("/") ? String(path.dropLast()) : path
        let descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw CardAccess.lastError("open", path) }
        lockDescriptor = Descriptor(owning: descriptor)
        if flock(descriptor, LOCK_EX | LOCK_NB) < 0, errno == EWOULDBLOCK { throw CardAccess.lockedError(path) }
    }

    func read(_ file: String) throws(FileEditError) -> [UInt8]? {
        try CardAccess.contents(of: "\(path)/\(file)")
    }

    /// Writes all files under temporary names, then renames them over the old ones. Permissions are not restricted: FAT
    /// has none per file, and on other file systems they are preserved.
    func write(_ files: [CardFile], removing names: [String]) throws(FileEditError) -> Bool {
        var prepared: [AtomicFileReplacement] = []
        do throws(FileEditError) {
            for file in files { try requireRegularFile("\(path)/\(file.name)") }
            removeTemporaryFiles()
            for file in files {
                prepared.append(try AtomicFileReplacement(of: "\(path)/\(file.name)", with: file.bytes))
            }
        } catch {
            for replacement in prepared { replacement.discard() }
            throw error.appending("Nothing was changed.")
        }
        for (index, replacement) in prepared.enumerated() {
            do throws(FileEditError) {
                try replacement.commit()
            } catch {
                for pending in prepared[index...] { pending.discard() }
                throw error.appending(files.prefix(index).partialWriteMessage())
            }
        }
        for (index, file) in names.enumerated() where unlink("\(path)/\(file)") < 0 {
            throw CardAccess.lastError("remove", "\(path)/\(file)")
                .appending(files.partialWriteMessage(removing: names.prefix(index)))
        }
        return false
    }

    /// Deletes the temporary files of a run that was killed.
    private func removeTemporaryFiles() {
        for entry in Directory.names(in: path) {
            let isTemporaryFile = CardFile.allNames.contains { file in
                entry.hasPrefix("\(file).new-") && entry.dropFirst(file.count + 5).allSatisfy(\.isNumber)
            }
            if isTemporaryFile { unlink("\(path)/\(entry)") }
        }
    }

    /// Throws if `path` exists and is not a regular file.
    private func requireRegularFile(_ filePath: String) throws(FileEditError) {
        if let status = try? Stat(filePath), status.type != .regular {
            throw FileEditError("\(filePath) isn't a file. Remove or rename it.")
        }
    }
}
