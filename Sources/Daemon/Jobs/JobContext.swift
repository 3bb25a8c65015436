internal import ClusterState
internal import ControlAPI
internal import Deploying
internal import Logging
internal import NodeCore
internal import Settings
internal import WebServer

/// The parts of the daemon that jobs use.
struct JobContext: Sendable {
    let daemonState: DaemonState
    let mailbox: Mailbox
    let settings: SettingsService
    let releaseManager: ReleaseManager
    /// Publishes a release on all nodes. Its `publish` blocks.
    let publisher: FolderPublisher
    let backups: BackupCreator
    let site: ServedSite
    let siteMonitor: SiteSettingsMonitor
    let webhooks: WebhookReceiver
    let files: NodeFiles
    let logger: Logger

    /// Reads and writes the shared records.
    var records: RecordWriter { RecordWriter(daemonState: daemonState, mailbox: mailbox) }

    /// Returns the value under one of `Job.stateKeys`. Reports use `SharedRecords.jobState` on their snapshot.
    func state(_ key: String) -> [UInt8]? { records.records.jobState(key) }

    /// Stores at most `JobState.maxByteCount` bytes on all nodes, under a key of at most 64 bytes. An equal value isn't
    /// written again. Returns whether this node has the value.
    @discardableResult
    func setState(_ bytes: [UInt8], for key: String) async -> Bool {
        guard bytes.count <= JobState.maxByteCount else { return false }
        guard state(key) != bytes else { return true }
        let recordKey = RecordKey<JobState>(key)
        return await records.update(
            { $0.write(JobState(bytes, after: $0.records[recordKey]), to: recordKey) },
            until: { $0.jobState(key) == bytes })
    }
}
