public import ControlAPI

/// Makes backups for the download routes.
public protocol BackupMaker: Sendable {
    /// Returns the name for the file. Throws if no backup can be made now.
    func prepare() throws(APIError) -> String
    /// Writes a new backup. Throws an `APIError` with the reason, or what `write` throws.
    func create(to write: ([UInt8]) async throws -> Void) async throws -> CreatedBackupReport
}
