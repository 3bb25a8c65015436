internal import Glibc
internal import SystemPackage

/// A failed operation of the object store. Previously stored data stays intact.
///
/// The description says what happened, what to do, and what still works.
public enum StoreError: Error, Equatable, Sendable {
    /// The disk or quota is full. `path` is the file being written.
    case noSpace(path: String)
    /// The file system is read-only. Linux also remounts it read-only after disk errors.
    case readOnly(path: String)
    /// The user lacks permission to read or write the file.
    case permissionDenied(path: String)
    /// The disk failed to read or write.
    case diskFailing(path: String)
    /// The file exceeds a size limit of the file system or the process.
    case tooLarge(path: String)
    /// The store has no object with this ID.
    case objectMissing(ObjectID)
    /// The object's content doesn't match its hash.
    case objectCorrupt(ObjectID)
    /// The store has no release with this ID.
    case releaseMissing(ReleaseID)
    /// The release's manifest doesn't match its hash.
    case releaseCorrupt(ReleaseID)
    /// A file in the store has invalid content.
    case fileCorrupt(path: String)
    /// The directory was made by a newer version of Bramble.
    case unknownFormat(path: String)
    /// The data to be stored could not be read; `code` is the `errno` value.
    case sourceUnreadable(code: Int32)
    /// Any other system error, with the operation, the path and the `errno` value.
    case system(operation: String, path: String, code: Int32)

    /// Whether the process or the system has run out of file descriptors. That says nothing about the disk.
    public var isOutOfDescriptors: Bool {
        if case .system(_, _, EMFILE) = self { return true }
        if case .system(_, _, ENFILE) = self { return true }
        return false
    }

    /// Maps the `errno` of a failed system call to an error.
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
    /// A user-facing message with the problem, its remedy, and what still works.
    public var description: String { message(impactNote) }

    /// Builds the message with a custom note on what still works.
    func message(_ impactNote: String?) -> String {
        "\(summary). \(remedy)\(impactNote.map { " " + $0 } ?? "")"
    }

    /// The problem alone, without the remedy.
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

/// Returns the `strerror` text for an `errno` value.
func errnoDescription(_ code: Int32) -> String { Errno(rawValue: code).description }
