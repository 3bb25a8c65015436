internal import Archives
internal import Backups
internal import FeatureKit
internal import LinuxPlatform
internal import Releases
internal import Settings

/// Why a restore is refused or has failed.
struct RestoreFailure: Error, Hashable, Sendable, CustomStringConvertible {
    /// The cause. The raw value is the API's error code.
    enum Kind: String, Sendable {
        case needsKey = "needs_key"
        case wrongKey = "wrong_key"
        case notABackup = "not_a_backup"
        case cutOff = "cut_off"
        case damaged
        case noSpace = "no_space"
        case refused
    }

    let kind: Kind
    /// What happened and what to do, in full sentences.
    let description: String

    /// Creates a failure with a message that says itself what has changed.
    init(message: String) { (kind, description) = (.refused, message) }

    /// Creates a failure from before the first change.
    init(_ kind: Kind, _ message: String) { (self.kind, description) = (kind, message + " Nothing was changed.") }

    /// Converts what reading a file may throw.
    init(reading error: any Error) {
        switch error {
        case let failure as RestoreFailure: self = failure
        case let error as BackupError: self.init(Self.kind(of: error), "\(error)")
        case let error as ArchiveError: self = Self.failure(error)
        case StoreError.noSpace: self = .noSpace(needed: nil)
        default: self.init(.refused, "On this node, \("\(error)".escapedWithPeriod)")
        }
    }

    /// The card is too full.
    static func noSpace(needed: UInt64?) -> RestoreFailure {
        RestoreFailure(
            .noSpace,
            "There isn't enough space on this node's card\(needed.map { ": it needs \(HumanFormat.size($0))" } ?? ""). "
                + "Free some space, or use a larger card.")
    }

    /// The tar of a data folder is damaged; `reason` is a clause.
    static func damagedTar(_ reason: String) -> RestoreFailure {
        RestoreFailure(.damaged, "The tar is damaged: \(reason). Stop Bramble on the old machine, and make it again.")
    }

    private static func kind(of error: BackupError) -> Kind {
        switch error.kind {
        case .notABackup: .notABackup
        case .wrongKey: .wrongKey
        case .truncated: .cutOff
        case .damaged: .damaged
        case .newerFormat, .failed: .refused
        }
    }

    private static func failure(_ error: ArchiveError) -> RestoreFailure {
        switch error {
        case .empty, .notAnArchive, .encrypted:
            RestoreFailure(.notABackup, "This file is neither a backup of Bramble nor a tar of its data folder.")
        case .truncated: RestoreFailure(.cutOff, "The tar is cut off: its end is missing. Copy it again.")
        case .corrupt(let reason): damagedTar(TerminalText.escape(reason))
        case .memoryLimitExceeded, .tooManyEntries:
            RestoreFailure(.refused, "Unpacking this file needs too much memory. Use a tar without compression.")
        case .unreadable(let code):
            RestoreFailure(
                .refused, "\(SystemError(operation: "read the file", code: code))".asSentence)
        case .importFailed: RestoreFailure(.refused, "The upload was interrupted.")
        }
    }
}
