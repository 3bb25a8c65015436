internal import Backups
internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import LinuxPlatform
internal import Settings

/// The recovery key, and downloads of new backups.
struct BackupRoutes {
    /// Names the key that the client has shown.
    struct KeyReference: Codable, Sendable {
        var fingerprint: String?
    }

    let creator: BackupCreator
    let events: any EventSink
    let downloads = BackupDownloads()

    var all: [Route] { Self.keys + files }

    private static let mediaType = "application/octet-stream"

    private static let keys: [Route] = [
        Route(
            .get, "/api/backup/key", scope: .read,
            summary: "Says whether there is a recovery key, and whether it is saved. Doesn't return the key.",
            returns: RecoveryKeyReport.self
        ) { try await $0.send(BackupRequest(.keyStatus)) },
        Route(
            .post, "/api/backup/key", scope: .admin,
            summary: "Returns the recovery key, and makes one if there is none.",
            returns: RecoveryKeyReport.self
        ) { try await $0.send(BackupRequest(.showKey)) },
        Route(
            .post, "/api/backup/key/saved", scope: .admin,
            summary: "Confirms that the recovery key with this fingerprint is saved, which starts nightly backups.",
            body: KeyReference.self, returns: RecoveryKeyReport.self
        ) { try await $0.send(BackupRequest(.confirmKey, fingerprint: $1.fingerprint)) },
        Route(
            .post, "/api/backup/key/new", scope: .admin,
            summary: "Replaces the recovery key with this fingerprint. Earlier backups still need the old one.",
            body: KeyReference.self, returns: RecoveryKeyReport.self
        ) { try await $0.send(BackupRequest(.replaceKey, fingerprint: $1.fingerprint)) },
    ]

    private var files: [Route] {
        [
            .download("/api/backup/file", scope: .admin, summary: "Returns a new backup.", produces: Self.mediaType) {
                call in
                stream(try add(call).id, to: call)
            },
            Route(
                .post, "/api/backup/downloads", scope: .admin,
                summary:
                    "Returns a path at which this client gets a new backup without a token: once, within a minute.",
                returns: BackupDownload.self
            ) { try add($0) },
            Route(
                .get, "/api/backup/downloads/{id}", scope: .admin,
                summary: "Returns a download's progress, and at its end what the backup has and lacks.",
                returns: BackupDownload.self
            ) { call in
                guard let download = downloads[try call.required("id")] else {
                    throw APIError.notFound("This node doesn't know this download. Start a new one.")
                }
                return download
            },
            .download(
                "/api/backup/downloads/{id}/file", scope: .public, summary: "Returns the backup of a waiting download.",
                produces: Self.mediaType
            ) { call in
                stream(try call.required("id"), to: call)
            },
        ]
    }

    private func add(_ call: Call) throws(APIError) -> BackupDownload {
        do { try creator.checkReadiness() } catch { throw .refused(error.description) }
        let date = WallClock.unixMilliseconds.map { DateText.format(UInt64(clamping: $0 / 1000)).prefix(10) }
        // The name must not look like that of a nightly backup, which would be pruned on a stick.
        let name = "bramble-download\(date.map { "-\($0)" } ?? "").tar.age"
        return downloads.add(fileName: name, for: call.clientAddress)
    }

    private func stream(_ id: String, to call: Call) -> Reply {
        guard let download = downloads.start(id, for: call.clientAddress) else {
            return Reply(APIError.notFound("This link has been used or has expired. Start a new download."))
        }
        return .stream(Self.mediaType, fileName: download.fileName) { write in
            do {
                let created = try await creator.create { bytes in
                    try await write(Array(bytes))
                    downloads.update(id) { $0.bytes += UInt64(bytes.count) }
                }
                created.record("downloaded from the dashboard", in: events)
                downloads.update(id) { ($0.state, $0.backup) = (.done, created.report) }
            } catch let error as BackupError {
                events.record(.backup, "The download of a backup has failed. \(error)", level: .warning)
                downloads.update(id) { ($0.state, $0.error) = (.failed, error.description) }
                throw APIError.refused(error.description)
            } catch {
                let message = (error as? APIError)?.message ?? "The download was interrupted. Try again."
                downloads.update(id) { ($0.state, $0.error) = (.failed, message) }
                throw error
            }
        }
    }
}
