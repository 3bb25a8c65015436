public import Releases

/// Makes a site of files that the store has already, after a list of their hashes and paths as `sha256sum` prints it.
public enum FileListImport {
    /// Why a list is of no use.
    public enum Failure: Error, Equatable, Sendable {
        /// It has no line.
        case empty
        /// This line, counted from 1, is none of `sha256sum`, or has no end.
        case badLine(Int)
        /// What it names can't become a site; or nobody wants it any more.
        case refused(ImportError)
    }

    /// The paths that the store has no content for.
    public struct Missing: Equatable, Sendable {
        /// How many there are.
        public var count = 0
        /// The paths as the list has them, each with a line end: `tar -T` reads them.
        public var lines: [UInt8] = []
    }

    private static let mostLines = 1_000_000
    /// A path that no system has.
    private static let longestLine = 16 << 10
    private static let pieceBytes = 64 << 10
    private static let newline = UInt8(ascii: "\n")

    /// Puts the files of the list that `descriptor` gives into the site, if all are there. The answer no of `isWanted`, which is
    /// asked again and again, ends it with ``ImportError/stopped``.
    public static func read(
        _ descriptor: Int32, into site: inout SiteAssembly, while isWanted: @escaping @Sendable () -> Bool = { true }
    ) throws(Failure) -> Missing {
        let source = ArchiveSource(descriptor, while: isWanted)
        var (catalogue, leftOut, missing) = (Catalogue(), LeftOut(), Missing())
        var (number, line) = (0, [UInt8]())
        var piece = [UInt8](repeating: 0, count: pieceBytes)
        while let count = piece.withUnsafeMutableBytes({ source.read(into: $0) }), count > 0 {
            var rest = piece[..<count]
            while let end = rest.firstIndex(of: newline) {
                line += rest[..<end]
                rest = rest[(end + 1)...]
                number += 1
                guard number <= mostLines else { throw tooMuch }
                guard let file = FileListLine(line[...]) else { throw .badLine(number) }
                line.removeAll(keepingCapacity: true)
                try take(file, into: &site, &catalogue, &leftOut, &missing)
            }
            line += rest
            guard line.count <= longestLine else { throw .badLine(number + 1) }
        }
        if source.isStopped || source.code != nil { throw .refused(.stopped) }
        guard line.isEmpty else { throw .badLine(number + 1) }
        guard number > 0 else { throw .empty }
        guard missing.count == 0 else { return missing }
        let tree = catalogue.listed()
        do throws(ImportError) { try ArchiveImport.place(tree, in: &site, leftOut) } catch { throw .refused(error) }
        return missing
    }

    private static let tooMuch = Failure.refused(.tooManyFiles(directory: "the list"))

    private static func take(
        _ file: FileListLine, into site: inout SiteAssembly, _ catalogue: inout Catalogue, _ leftOut: inout LeftOut,
        _ missing: inout Missing
    ) throws(Failure) {
        if file.path.starts(with: "./".utf8) { catalogue.hasTop = true }
        switch EntryPath(file.path) {
        case .top: return
        case .nowhere(let skipped): leftOut.add(skipped)
        case .place(let path):
            let stored: StoredFile?
            do throws(ImportError) { stored = try site.stored(file.object) } catch { throw .refused(error) }
            guard let stored else {
                missing.count += 1
                missing.lines += file.writtenPath + [newline]
                guard missing.count <= Manifest.maximumEntries, missing.lines.count <= Manifest.maximumEncodedBytes
                else {
                    throw tooMuch
                }
                return
            }
            do throws(ArchiveError) { try catalogue.set(.file(stored), at: path) } catch { throw tooMuch }
        }
    }
}
