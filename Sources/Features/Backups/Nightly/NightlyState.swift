internal import Backups
internal import ControlAPI
internal import FeatureKit
internal import Settings

/// What the worker knows about the nightly backup. It is a job state in JSON, so all nodes can report it, and the next
/// worker can go on. New fields must be optional.
struct NightlyState: Codable, Hashable, Sendable {
    /// A try that has begun.
    struct Run: Codable, Hashable, Sendable {
        var id: UInt32
        /// The ID of the node that makes the backup.
        var node: String
        var nodeName: String
        /// See `NightlyState.target`.
        var target: UInt32
        /// See `NightlyState.localTime`.
        var localTime: Int64?
        /// What `attempts` is when it has ended.
        var attempt: UInt64
    }

    /// The key of this state.
    static let key = "backup"
    /// The key under which any node stores the value that `attempts` should reach, in decimal digits.
    static let requestKey = "backup-request"

    /// How many tries have ended.
    var attempts: UInt64 = 0
    /// How many of the last ones have failed.
    var failures = 0
    /// Why the last one has failed, in full sentences.
    var problem: String?
    var running: Run?
    var lastGood: NightlyStatus.Backup?
    /// A hash of the destination and the key of `lastGood`. With another one, a backup is due at once.
    var target: UInt32?
    /// When `lastGood` began, as `WallClock.localSeconds`.
    var localTime: Int64?
    /// The name of the last backup that has the state of all apps.
    var lastComplete: String?

    /// Decodes a state. Without one, or if it can't be read, there has been no backup.
    init(_ bytes: [UInt8]?) {
        self = bytes.flatMap { try? JSONCoding.decode(Self.self, from: $0) } ?? Self()
    }

    private init() {}

    /// The stored form.
    var bytes: [UInt8] { (try? JSONCoding.encode(self)) ?? [] }

    /// Decodes the value under `requestKey`.
    static func requestedAttempt(_ bytes: [UInt8]?) -> UInt64 {
        bytes.flatMap { UInt64(String(decoding: $0, as: UTF8.self)) } ?? 0
    }

    /// Computes `target`, with FNV-1a.
    static func target(of settings: BackupSettings, key: RecoveryKey) -> UInt32 {
        let endpoint = settings.destination == .bucket ? settings.bucket.endpoint : ""
        let text = "\(key.fingerprint) \(endpoint) \(settings.displayName(of: settings.place))"
        return text.utf8.reduce(2_166_136_261) { ($0 ^ UInt32($1)) &* 16_777_619 }
    }

    /// Ends the running try with a good backup.
    mutating func succeed(_ run: Run, with backup: NightlyStatus.Backup) {
        (attempts, failures, problem, running) = (run.attempt, 0, nil, nil)
        (lastGood, target, localTime) = (backup, run.target, run.localTime)
        lastGood?.warning = backup.warning.map(StateText.shorten)
        lastGood?.note = backup.note.map(StateText.shorten)
        lastGood?.inconsistency = backup.inconsistency.map(StateText.shorten)
        if backup.complete { lastComplete = backup.name }
    }

    /// Ends a try with a failure.
    mutating func fail(attempt: UInt64, _ problem: String) {
        (attempts, failures, self.problem, running) = (attempt, min(failures, 999) + 1, StateText.shorten(problem), nil)
    }
}
