public import SiteRules

/// An error that prevented a directory from becoming a release. Stored releases and the active release are unaffected.
public enum ImportError: Error, Equatable, Sendable {
    /// The directory doesn't exist.
    case missing(directory: String)
    /// The path is not a directory.
    case notADirectory(path: String)
    /// The directory has no file that can be served; `skipped` entries were skipped.
    case empty(directory: String, skipped: Int)
    /// A file or directory of the active release can't be read; `code` is the `errno` value.
    case unreadable(file: String, code: Int32)
    /// A file kept changing while it was read.
    case fileKeptChanging(file: String)
    /// An archive's files have paths outside the site.
    case pathOutsideSite(file: String)
    /// A file's path is longer than ``Manifest/maximumPathBytes``.
    case pathTooLong(file: String)
    /// There are more than ``Manifest/maximumEntries`` files.
    case tooManyFiles(directory: String)
    /// The files don't form a valid manifest.
    case manifest(ManifestError)
    /// An operation on the object store failed.
    case store(StoreError)
    /// A Basic-Auth rule is invalid, so publishing would expose pages that should be protected.
    case brokenPasswordRule(RuleProblem)
    /// The page that the user has chosen as the start page isn't among the files.
    case startPageMissing(path: String)
    /// The chosen start page would move a file out of its Basic-Auth rule.
    case passwordLost(path: String, newPath: String)
    /// The caller cancelled the import.
    case cancelled

    /// Whether the site exceeds the limit on the number of files or on the manifest's size.
    package var exceedsLimits: Bool {
        switch self {
        case .tooManyFiles: true
        case .manifest(let error): error.reason == .tooLarge
        default: false
        }
    }
}

extension ImportError: CustomStringConvertible {
    /// A user-facing message with the problem and its remedy.
    public var description: String {
        if case .store(let error) = self { return error.description }
        return "\(summary). \(remedy)"
    }

    /// Returns ``description`` plus a note on whether the previous site is still being served.
    public func message(isServing: Bool) -> String {
        let servingNote = isServing ? "The old site is still served." : "This node has no site to serve."
        if case .store(let error) = self { return error.message(servingNote) }
        return "\(summary). \(remedy) \(servingNote)"
    }

    /// The problem alone, without the remedy.
    package var summary: String {
        switch self {
        case .missing(let directory): "the site's directory \(directory) doesn't exist"
        case .notADirectory(let path): "\(path) is not a directory"
        case .empty(let directory, 0): "the site's directory \(directory) is empty"
        case .empty(let directory, let skipped):
            "the site's directory \(directory) has no file to serve (\(skipped) skipped: "
                + "hidden files, special files and links that lead out of the site are never served)"
        case .unreadable(let file, let code): "\(file) can't be read: \(errnoDescription(code))"
        case .fileKeptChanging(let file): "\(file) kept changing while it was being read"
        case .pathOutsideSite(let file): "\(file) has a path that leads out of the site"
        case .pathTooLong(let file): "the path \(file) is longer than \(Manifest.maximumPathBytes) bytes"
        case .tooManyFiles(let directory): "\(directory) has more than \(Manifest.maximumEntries) files"
        case .manifest(let error): "\(error)"
        case .store(let error): error.summary
        case .brokenPasswordRule(let problem): "\(problem)".last == "." ? String("\(problem)".dropLast()) : "\(problem)"
        case .startPageMissing(let path): "the start page \(path) isn't among the files"
        case .passwordLost(let path, let newPath): "\(path) would move to /\(newPath), where it has no password"
        case .cancelled: "reading the site was interrupted"
        }
    }

    private var remedy: String {
        switch self {
        case .missing(let directory):
            "Create it (mkdir -p \(directory)) and put your site into it, with an index.html at the top level. Or set "
                + "a different [site] directory in bramble.toml."
        case .notADirectory: "In bramble.toml, set [site] directory to the folder that your site is in."
        case .empty, .startPageMissing, .passwordLost: "Put your site into it, with an index.html at the top level."
        case .unreadable: "Allow the user that runs bramble to read it (chmod a+rX), or remove it from the site."
        case .fileKeptChanging:
            "When nothing is writing to it, run `sudo systemctl reload bramble`. Keep files that always change out of "
                + "the site."
        case .pathOutsideSite: "Pack what is in your site's folder: tar czf site.tar.gz -C FOLDER ."
        case .pathTooLong: "Give it a shorter name or fewer folders."
        case .tooManyFiles: "Remove some files, or pack those that people only download into an archive."
        case .manifest where exceedsLimits: "Remove some files, or give them shorter names."
        case .manifest, .store: "Rename that file."
        case .brokenPasswordRule:
            "Pages that should have a password would be open to everybody, so the site isn't published. Correct that line."
        case .cancelled: "Run `sudo systemctl reload bramble`."
        }
    }
}
