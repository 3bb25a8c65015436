internal import Glibc
internal import LinuxPlatform
internal import Settings

/// The files on the first partition of a card, wherever it is.
protocol BootPartition {
    /// How messages name the place.
    var name: String { get }
    /// What it is.
    var kind: CardReport.Kind { get }
    /// The file's bytes; nil if there is none.
    func read(_ file: String) throws(FileEditError) -> [UInt8]?
    /// Puts all of these files in place, and then removes those of these names. Throws, and leaves every one as it was, if one of them has no room or may not be
    /// written; what fails later says which are replaced.
    /// - Returns: whether what others could read is its owner's alone now, because one of the files is a secret.
    func write(_ files: [CardFile], removing names: [String]) throws(FileEditError) -> Bool
}

/// A file on the first partition.
struct CardFile: Hashable, Sendable {
    let name: String
    let bytes: [UInt8]
    /// Whether it opens something.
    var isSecret = false

    /// All that can be written.
    static let allNames = [CardCustomization.settingsFileName] + CardPart.allCases.compactMap(\.file)
}

extension Sequence<CardFile> {
    /// What has become of the card when these have been replaced, and those of these names removed, and the next one failed.
    func partialWriteMessage(removing names: some Sequence<String> = []) -> String {
        let done = [("replaced", map(\.name)), ("removed", Array(names))].filter { !$0.1.isEmpty }
            .map { "Already \($0.0): \($0.1.joined(separator: ", "))." }
        return done.isEmpty
            ? "Nothing was changed." : (done + ["Fix the problem, then run this again."]).joined(separator: " ")
    }
}

/// The first partition of a card, mounted in a folder.
final class MountedBootPartition: BootPartition {
    let name: String
    let kind = CardReport.Kind.folder
    /// Locked as long as this lives, so that no two runs write at once.
    private let lockDescriptor: Descriptor

    init(_ path: String) throws(FileEditError) {
        name = path.count > 1 && path.hasSuffix("/") ? String(path.dropLast()) : path
        let descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw CardAccess.lastError("open", path) }
        lockDescriptor = Descriptor(owning: descriptor)
        if flock(descriptor, LOCK_EX | LOCK_NB) < 0, errno == EWOULDBLOCK { throw CardAccess.lockedError(path) }
    }

    func read(_ file: String) throws(FileEditError) -> [UInt8]? {
        try CardAccess.contents(of: "\(name)/\(file)")
    }

    /// All are written beside the old ones first, and then take their places. Who may read them is not for them to say on
    /// FAT, and elsewhere stays as it was.
    func write(_ files: [CardFile], removing names: [String]) throws(FileEditError) -> Bool {
        var prepared: [AtomicFileReplacement] = []
        do throws(FileEditError) {
            for file in files { try requireRegularFile("\(name)/\(file.name)") }
            removeTemporaryFiles()
            for file in files {
                prepared.append(try AtomicFileReplacement(of: "\(name)/\(file.name)", with: file.bytes))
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
        for (index, file) in names.enumerated() where unlink("\(name)/\(file)") < 0 {
            throw CardAccess.lastError("remove", "\(name)/\(file)")
                .appending(files.partialWriteMessage(removing: names.prefix(index)))
        }
        return false
    }

    /// Removes what a run has left that was killed.
    private func removeTemporaryFiles() {
        for entry in Directory.names(in: name) {
            let isOurs = CardFile.allNames.contains { file in
                entry.hasPrefix("\(file).new-") && entry.dropFirst(file.count + 5).allSatisfy(\.isNumber)
            }
            if isOurs { unlink("\(name)/\(entry)") }
        }
    }

    /// Throws if there is something that no file can replace.
    private func requireRegularFile(_ path: String) throws(FileEditError) {
        var status = stat()
        guard stat(path, &status) != 0 || status.st_mode & S_IFMT == S_IFREG else {
            throw FileEditError("\(path) isn't a file. Remove or rename it.")
        }
    }
}
