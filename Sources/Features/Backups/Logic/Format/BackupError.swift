/// Why a backup can't be written or read.
public struct BackupError: Error, Hashable, Sendable, CustomStringConvertible {
    /// What kind of failure it is.
    public enum Kind: Hashable, Sendable {
        /// The file is something else.
        case notABackup
        /// The file was encrypted with another key.
        case wrongKey
        /// The file ends early.
        case truncated
        /// The file's contents are inconsistent or exceed a limit.
        case damaged
        /// A later version of Bramble wrote the file, in a format that this one can't read.
        case newerFormat
        /// The cause isn't in the file.
        case failed
    }

    /// What kind of failure it is.
    public let kind: Kind
    /// What happened and what to do, in full sentences. It contains no text from the file.
    public let description: String

    private init(_ kind: Kind, _ description: String) { (self.kind, self.description) = (kind, description) }

    /// The file is something else.
    public static let notABackup = BackupError(.notABackup, "This file isn't a backup of Bramble.")
    /// The file was encrypted with another key.
    public static let wrongKey = BackupError(
        .wrongKey, "This recovery key doesn't open this backup. Use the key that the cluster had when it was made.")
    /// The file ends early.
    public static let truncated = BackupError(
        .truncated, "The backup is cut off: its end is missing. Copy it again, or use another backup.")
    /// The format is too new.
    public static let newerFormat = BackupError(
        .newerFormat, "A newer version of Bramble made this backup. Update Bramble, and try again.")

    /// Makes the error for inconsistent contents; `reason` is a clause.
    public static func damaged(_ reason: String) -> BackupError {
        BackupError(.damaged, "The backup is damaged: \(reason). Copy it again, or use another backup.")
    }

    /// Makes an error whose cause isn't in the file; `message` has full sentences.
    public static func failed(_ message: String) -> BackupError { BackupError(.failed, message) }
}
