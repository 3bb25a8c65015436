internal import Synchronization
internal import Wire

/// One download of a backup by a browser.
struct BackupDownload: Codable, Hashable, Sendable {
    enum State: String, Codable, CaseIterable, Sendable { case waiting, running, done, failed }

    /// Identifies the download. It is a secret until the download has started.
    let id: String
    /// The path that the browser must open.
    let path: String
    let fileName: String
    var state = State.waiting
    /// The bytes sent so far.
    var bytes: UInt64 = 0
    /// What the backup has, once it is `done`.
    var backup: CreatedBackupReport?
    /// Why it has `failed`.
    var error: String?

    enum CodingKeys: String, CodingKey {
        case id, path, state, bytes, backup, error
        case fileName = "file_name"
    }
}

/// The latest downloads on this node.
///
/// A browser only streams a file to disk when it follows a link, and a link can't carry a bearer token. So an admin
/// asks for a random path, which works once, for a minute, and only from the same address.
final class BackupDownloads: Sendable {
    private struct Entry {
        var download: BackupDownload
        let client: IPAddress
        let expiry: ContinuousClock.Instant
    }

    private let entries = Mutex([Entry]())
    private let lifetime: Duration

    private static let maxCount = 16

    init(lifetime: Duration = .seconds(60)) { self.lifetime = lifetime }

    /// Adds a download that waits for its client.
    func add(fileName: String, for client: IPAddress) -> BackupDownload {
        let id = (0..<32).map { _ in UInt8.random(in: .min ... .max).hexadecimal }.joined()
        let download = BackupDownload(id: id, path: "/api/backup/downloads/\(id)/file", fileName: fileName)
        entries.withLock { entries in
            if entries.count >= Self.maxCount {
                entries.remove(at: entries.firstIndex { $0.download.state != .running } ?? 0)
            }
            entries.append(Entry(download: download, client: client, expiry: .now + lifetime))
        }
        return download
    }

    /// Starts a download; nil if it is unknown, used, expired or another client's.
    func start(_ id: String, for client: IPAddress) -> BackupDownload? {
        withEntry(id) { entry -> BackupDownload? in
            guard entry.download.state == .waiting, entry.client == client else { return nil }
            entry.download.state = .running
            return entry.download
        } ?? nil
    }

    subscript(id: String) -> BackupDownload? { withEntry(id) { $0.download } }

    func update(_ id: String, _ change: (inout BackupDownload) -> Void) { withEntry(id) { change(&$0.download) } }

    @discardableResult
    private func withEntry<Value: Sendable>(_ id: String, _ body: (inout Entry) -> Value) -> Value? {
        entries.withLock { entries in
            guard let index = entries.firstIndex(where: { Self.isEqual($0.download.id, id) }) else { return nil }
            if entries[index].download.state == .waiting, entries[index].expiry <= .now {
                entries[index].download.state = .failed
                entries[index].download.error = "The browser didn't start the download. Try again."
            }
            return body(&entries[index])
        }
    }

    /// Compares in constant time.
    private static func isEqual(_ left: String, _ right: String) -> Bool {
        left.utf8.count == right.utf8.count && zip(left.utf8, right.utf8).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }
}
