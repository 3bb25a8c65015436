internal import Backups
internal import ControlAPI
internal import Dashboard
internal import LinuxPlatform
internal import Settings

/// The dashboard's access to new backups.
struct DashboardBackups: BackupMaker {
    let creator: BackupCreator
    let events: EventRecorder

    func prepare() throws(APIError) -> String {
        do { try creator.checkReadiness() } catch { throw .refused(error.description) }
        let date = WallClock.unixMilliseconds.map { DateText.format(UInt64(clamping: $0 / 1000)).prefix(10) }
        // The name must not look like that of a nightly backup, which would be pruned on a stick.
        return "bramble-download\(date.map { "-\($0)" } ?? "").tar.age"
    }

    func create(to write: ([UInt8]) async throws -> Void) async throws -> CreatedBackupReport {
        do {
            let created = try await creator.create { try await write(Array($0)) }
            created.record("downloaded from the dashboard", in: events)
            return created.report
        } catch let error as BackupError {
            events.record(.backup, "The download of a backup has failed. \(error)", level: .warning)
            throw APIError.refused(error.description)
        }
    }
}
