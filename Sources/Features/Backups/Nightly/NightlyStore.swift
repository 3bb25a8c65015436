internal import Backups
internal import FeatureKit
internal import LinuxPlatform
internal import Outside
internal import Settings

/// A place that holds backup files. Calls may block, so make them in `BlockingThread.run`.
///
/// A new file is partial until `commit`. Names never include the suffix of partial files.
protocol NightlyStore: Sendable {
    /// Returns the sizes of the finished files by name, and the names of the partial ones.
    func list() async throws -> (sizes: [String: UInt64], partial: [String])
    /// Writes a new backup as a partial file.
    func write(_ name: String, with creator: BackupCreator) async throws -> CreatedBackup
    /// Passes a file's bytes to `sink`.
    func read(_ name: String, isPartial: Bool, to sink: BackupCreator.Sink) async throws
    /// Makes a partial file a finished one.
    func commit(_ name: String) async throws
    /// Deletes a file.
    func delete(_ name: String, isPartial: Bool) async throws
    /// Frees the space that deleted and unfinished backups of a series still take up.
    /// - Parameter expired: Chooses the deleted backups that nobody should be able to bring back.
    func freeSpace(of series: String, expired: ([NightlyName]) -> [NightlyName]) async -> UnfreedSpace?
}

/// Why old backups still take up space.
enum UnfreedSpace: Hashable {
    /// The owner has locked them for some time.
    case locked
    /// The owner has to act, as these sentences say.
    case failed(String)
}

extension NightlyStore {
    func freeSpace(of series: String, expired: ([NightlyName]) -> [NightlyName]) async -> UnfreedSpace? { nil }

    /// Splits the files of a place into finished and partial backups, and drops all others.
    func classify(_ sizes: [String: UInt64]) -> (sizes: [String: UInt64], partial: [String]) {
        let suffix = NightlyName.partialSuffix
        let partial = sizes.keys.filter { $0.hasSuffix(suffix) }.map { String($0.dropLast(suffix.count)) }
        return (sizes.filter { NightlyListing.File.isValidName($0.key) }, partial)
    }
}

extension BackupSettings {
    /// Returns this node's access to a place. Throws if its settings are incomplete.
    func store(at place: NightlyRequest.Place) throws(BackupError) -> any NightlyStore {
        let missing = missingKeys(for: place)
        guard missing.isEmpty else { throw .failed("Set \(HumanFormat.list(missing)) under [backup] first.") }
        switch place {
        case .stick: return VolumeStore(volume: BackupVolume(.stick))
        case .folder: return VolumeStore(volume: BackupVolume(.folder(folder)))
        case .bucket: return BucketStore(client: S3Client(settings: bucket))
        }
    }

    /// Describes an error of a store, or of writing or reading a backup, in full sentences.
    func explain(_ error: any Error, at place: NightlyRequest.Place) -> String {
        let name = displayName(of: place)
        switch error {
        case let error as BackupError: return error.description
        case is CancellationError: return "It was interrupted."
        case let error as StorageError where error.kind == .full:
            return
                "There is no room left: \(name) is full. Delete files there, or use a larger one. To keep fewer backups, "
                + "lower daily and weekly under [backup]."
        default: return "Bramble can't use \(name): \(error)."
        }
    }
}
