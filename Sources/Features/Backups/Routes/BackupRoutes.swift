internal import ControlAPI

/// The recovery key, and downloads of new backups.
enum BackupRoutes {
    /// Names the key that the client has shown.
    struct KeyReference: Codable, Sendable {
        var fingerprint: String?
    }

    static let all: [Route] = keys + downloads

    private static let mediaType = "application/octet-stream"

    private static let keys: [Route] = [
        Route(
            .get, "/api/backup/key", scope: .read,
            summary: "Says whether there is a recovery key, and whether it is saved. Doesn't return the key.",
            returns: RecoveryKeyReport.self
        ) { try await $0.send(BackupRequest(.keyStatus), for: \.recoveryKey) },
        Route(
            .post, "/api/backup/key", scope: .admin,
            summary: "Returns the recovery key, and makes one if there is none.",
            returns: RecoveryKeyReport.self
        ) { try await $0.send(BackupRequest(.showKey), for: \.recoveryKey) },
        Route(
            .post, "/api/backup/key/saved", scope: .admin,
            summary: "Confirms that the recovery key with this fingerprint is saved, which starts nightly backups.",
            body: KeyReference.self, returns: RecoveryKeyReport.self
        ) { try await $0.send(BackupRequest(.confirmKey, fingerprint: $1.fingerprint), for: \.recoveryKey) },
        Route(
            .post, "/api/backup/key/new", scope: .admin,
            summary: "Replaces the recovery key with this fingerprint. Earlier backups still need the old one.",
            body: KeyReference.self, returns: RecoveryKeyReport.self
        ) { try await $0.send(BackupRequest(.replaceKey, fingerprint: $1.fingerprint), for: \.recoveryKey) },
    ]

    private static let downloads: [Route] = [
        .download("/api/backup/file", scope: .admin, summary: "Returns a new backup.", produces: mediaType) { call in
            stream(call.backend.backupDownloads.start(try add(call).id, for: call.clientAddress), to: call)
        },
        Route(
            .post, "/api/backup/downloads", scope: .admin,
            summary: "Returns a path at which this client gets a new backup without a token: once, within a minute.",
            returns: BackupDownload.self
        ) { try add($0) },
        Route(
            .get, "/api/backup/downloads/{id}", scope: .admin,
            summary: "Returns a download's progress, and at its end what the backup has and lacks.",
            returns: BackupDownload.self
        ) { call in
            guard let download = call.backend.backupDownloads[try call.required("id")] else {
                throw APIError.notFound("This node doesn't know this download. Start a new one.")
            }
            return download
        },
        .download(
            "/api/backup/downloads/{id}/file", scope: .public, summary: "Returns the backup of a waiting download.",
            produces: mediaType
        ) { call in
            stream(call.backend.backupDownloads.start(try call.required("id"), for: call.clientAddress), to: call)
        },
    ]

    private static func add(_ call: Call) throws(APIError) -> BackupDownload {
        guard let maker = call.backend.backups else { throw .unavailable("This node can't make backups.") }
        return call.backend.backupDownloads.add(fileName: try maker.prepare(), for: call.clientAddress)
    }

    private static func stream(_ download: BackupDownload?, to call: Call) -> Reply {
        guard let download, let maker = call.backend.backups else {
            return Reply(APIError.notFound("This link has been used or has expired. Start a new download."))
        }
        let (downloads, id) = (call.backend.backupDownloads, download.id)
        return .stream(mediaType, fileName: download.fileName) { write in
            do {
                let report = try await maker.create { bytes in
                    try await write(bytes)
                    downloads.update(id) { $0.bytes += UInt64(bytes.count) }
                }
                downloads.update(id) { ($0.state, $0.backup) = (.done, report) }
            } catch {
                let message = (error as? APIError)?.message ?? "The download was interrupted. Try again."
                downloads.update(id) { ($0.state, $0.error) = (.failed, message) }
                throw error
            }
        }
    }
}
