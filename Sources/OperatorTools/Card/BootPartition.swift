internal import Glibc
internal import LinuxPlatform
internal import Settings

/// The files on the first partition of a card, wherever it is.
protocol CardFiles {
    /// How messages name the place.
    var name: String { get }
    /// What it is.
    var kind: CardReport.Kind { get }
    /// The file's bytes; nil if there is none.
    func read(_ file: String) throws(FileRefusal) -> [UInt8]?
    /// Puts all of these files in place, and then removes those of these names. Throws, and leaves every one as it was, if one of them has no room or may not be
    /// written; what fails later says which are replaced.
    /// - Returns: whether what others could read is its owner's alone now, because one of the files is a secret.
    func write(_ files: [CardFile], removing names: [String]) throws(FileRefusal) -> Bool
}

/// A file on the first partition.
struct CardFile: Hashable, Sendable {
    let name: String
    let bytes: [UInt8]
    /// Whether it opens something.
    var isSecret = false

    /// All that can be written.
    static let names = [CardCustomization.settings] + CardPart.allCases.compactMap(\.file)
}

extension Sequence<CardFile> {
    /// What has become of the card when these have been replaced, and those of these names removed, and the next one failed.
    func replaced(removing names: some Sequence<String> = []) -> String {
        let done = [("replaced", map(\.name)), ("removed", Array(names))].filter { !$0.1.isEmpty }
            .map { "Already \($0.0): \($0.1.joined(separator: ", "))." }
        return done.isEmpty
            ? "Nothing was changed." : (done + ["Fix the problem, then run this again."]).joined(separator: " ")
    }
}

/// The first partition of a card, mounted in a folder.
final class CardFolder: CardFiles {
    let name: String
    let kind = CardReport.Kind.folder
    /// Locked as long as this lives, so that no two runs write at once.
    private let claim: Descriptor

    init(_ path: String) throws(FileRefusal) {
        name = path.count > 1 && path.hasSuffix("/") ? String(path.dropLast()) : path
        let number = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard number >= 0 else { throw CardPlaces.current("open", path) }
        claim = Descriptor(owning: number)
        if flock(number, LOCK_EX | LOCK_NB) < 0, errno == EWOULDBLOCK { throw CardPlaces.isInUse(path) }
    }

    func read(_ file: String) throws(FileRefusal) -> [UInt8]? {
        try CardPlaces.bytes(of: "\(name)/\(file)")
    }

    /// All are written beside the old ones first, and then take their places. Who may read them is not for them to say on
    /// FAT, and elsewhere stays as it was.
    func write(_ files: [CardFile], removing names: [String]) throws(FileRefusal) -> Bool {
        var prepared: [FileReplacement] = []
        do throws(FileRefusal) {
            for file in files { try check("\(name)/\(file.name)") }
            sweep()
            for file in files { prepared.append(try FileReplacement(of: "\(name)/\(file.name)", with: file.bytes)) }
        } catch {
            for replacement in prepared { replacement.abandon() }
            throw error.adding("Nothing was changed.")
        }
        for (index, replacement) in prepared.enumerated() {
            do throws(FileRefusal) {
                try replacement.commit()
            } catch {
                for rest in prepared[index...] { rest.abandon() }
                throw error.adding(files.prefix(index).replaced())
            }
        }
        for (index, file) in names.enumerated() where unlink("\(name)/\(file)") < 0 {
            throw CardPlaces.current("remove", "\(name)/\(file)")
                .adding(files.replaced(removing: names.prefix(index)))
        }
        return false
    }

    /// Removes what a run has left that was killed.
    private func sweep() {
        for left in Directory.names(in: name) {
            let isOurs = CardFile.names.contains { file in
                left.hasPrefix("\(file).new-") && left.dropFirst(file.count + 5).allSatisfy(\.isNumber)
            }
            if isOurs { unlink("\(name)/\(left)") }
        }
    }

    /// Throws if there is something that no file can replace.
    private func check(_ path: String) throws(FileRefusal) {
        var status = stat()
        guard stat(path, &status) != 0 || status.st_mode & S_IFMT == S_IFREG else {
            throw FileRefusal("\(path) isn't a file. Remove or rename it.")
        }
    }
}
