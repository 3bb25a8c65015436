internal import Glibc

/// Why the store could not do something. Whatever it was, what the store held before it still holds, whole.
///
/// The texts say what happened, what still works and what to do.
public enum StoreError: Error, Equatable, Sendable {
    /// The disk or its quota is full. `path` is what was to be written.
    case noSpace(path: String)
    /// The file system is mounted read-only, which Linux also does by itself after errors of the disk.
    case readOnly(path: String)
    /// The file may not be read or written by this user.
    case permissionDenied(path: String)
    /// The disk failed to read or write.
    case diskFailing(path: String)
    /// The file is larger than the file system or a limit of the process allows.
    case tooLarge(path: String)
    /// The store has no object of this name.
    case objectMissing(ObjectID)
    /// The object's bytes are not those that its name stands for.
    case objectCorrupt(ObjectID)
    /// The store has no release of this name.
    case releaseMissing(ReleaseID)
    /// The release's manifest is not the one that its name stands for.
    case releaseCorrupt(ReleaseID)
    /// A file of the store has content that the store never wrote.
    case fileCorrupt(path: String)
    /// The directory was made by a newer version of Bramble.
    case unknownFormat(path: String)
    /// What was to be put into the store could not be read; `code` is the number of the system's error.
    case sourceUnreadable(code: Int32)
    /// Another error of the system: what was tried, on which file, and the number of the error.
    case system(operation: String, path: String, code: Int32)

    /// The error for a failed call of the system.
    init(_ operation: String, _ path: String, code: Int32) {
        self =
            switch code {
            case ENOSPC, EDQUOT: .noSpace(path: path)
            case EROFS: .readOnly(path: path)
            case EACCES, EPERM: .permissionDenied(path: path)
            case EIO, EUCLEAN, ENODEV, ENXIO: .diskFailing(path: path)
            case EFBIG: .tooLarge(path: path)
            default: .system(operation: operation, path: path, code: code)
            }
    }
}

extension StoreError: CustomStringConvertible {
    /// What happened, what still works and what to do, for people.
    public var description: String { message(impactNote) }

    /// The same, with what still works in these words.
    func message(_ impactNote: String?) -> String {
        "\(summary). \(remedy)\(impactNote.map { " " + $0 } ?? "")"
    }

    /// What happened, without what to do.
    package var summary: String {
        switch self {
        case .noSpace(let path): "there's no space left on the disk to write \(path)"
        case .readOnly(let path): "the file system of \(path) is read-only"
        case .permissionDenied(let path): "permission denied for \(path)"
        case .diskFailing(let path): "the disk failed to read or write \(path)"
        case .tooLarge(let path): "\(path) is larger than the file system allows"
        case .objectMissing(let id): "a file of the site is missing on the disk (object \(id))"
        case .objectCorrupt(let id): "a file of the site is damaged on the disk (object \(id))"
        case .releaseMissing(let id): "release \(id.short) is missing on the disk"
        case .releaseCorrupt(let id): "the list of files of release \(id.short) is damaged on the disk"
        case .fileCorrupt(let path): "\(path) is damaged"
        case .unknownFormat(let path): "\(path) was made by a newer version of Bramble"
        case .sourceUnreadable(let code): "the file couldn't be read: \(errnoDescription(code))"
        case .system(let operation, let path, let code): "couldn't \(operation) \(path): \(errnoDescription(code))"
        }
    }

    private var impactNote: String? {
        switch self {
        case .objectMissing, .objectCorrupt: "All other files are still served."
        case .unknownFormat: "Nothing in it was changed."
        default: nil
        }
    }

    private var remedy: String {
        switch self {
        case .noSpace: "Free some space or use a larger card, then \(Self.reloadHint)."
        case .readOnly:
            "Mount it read-write. If it already was, the card is failing: check `dmesg` and replace the card."
        case .permissionDenied: "Give the user that runs bramble read and write access to it."
        case .diskFailing: "Check `dmesg`, and replace the card soon."
        case .tooLarge: "Use a file system such as ext4, or leave the file out."
        case .objectMissing, .objectCorrupt, .releaseMissing, .releaseCorrupt, .fileCorrupt:
            "To restore it, \(Self.reloadHint). If this happens again, replace the card."
        case .unknownFormat: "Update Bramble on this node."
        case .sourceUnreadable: "Make sure that it can be read, then \(Self.reloadHint)."
        case .system: "Check `dmesg` and the node's log, then \(Self.reloadHint)."
        }
    }

    private static let reloadHint = "run `sudo systemctl reload bramble`"
}

/// The system's words for the error of this number.
func errnoDescription(_ code: Int32) -> String {
    guard let text = strerror(code) else { return "error \(code)" }
    return String(cString: text)
}
