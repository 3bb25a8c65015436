/// The nightly backup, as all nodes know it. It has no secret.
struct NightlyStatus: Codable, Hashable, Sendable {
    /// What the nightly backup is doing.
    enum State: String, CaseIterable, Codable, Hashable, Sendable {
        /// It doesn't start until the owner has confirmed that the recovery key is saved.
        case waitingForKey = "waiting_for_key"
        /// The first backup is about to start.
        case waiting
        /// A node writes or verifies a backup.
        case running
        /// The last try has made a good backup.
        case ok
        /// The last try has failed.
        case failed
    }

    /// A backup that was read back and verified.
    struct Backup: Codable, Hashable, Sendable {
        /// The file's name.
        var name: String
        /// Where it is, in the words of `NightlyStatus.destination`.
        var destination: String
        /// The name of the node that made it.
        var node: String
        /// The file's size.
        var bytes: UInt64
        /// When it began, as Unix time in seconds; nil if the clock wasn't set.
        var time: UInt64?
        /// Whether it has the state of all apps on all nodes.
        var complete = true
        /// Which apps' state it lacks, and what else has gone wrong, in full sentences; nil if nothing has.
        var warning: String?
        /// That it lacks earlier releases or drafts, or that old ones are locked, in full sentences. It raises no alert.
        var note: String?
        /// Which state folders changed while they were copied, in full sentences; nil if none did.
        var inconsistency: String?
    }

    /// What the nightly backup is doing.
    var state: State
    /// Where backups go: `the USB stick`, `the folder PATH`, or `s3://BUCKET/PREFIX`.
    var destination: String
    /// The name of the node that is making a backup.
    var node: String?
    /// The last good backup.
    var lastGood: Backup?
    /// How old that is; nil if a clock wasn't set.
    var ageSeconds: UInt64?
    /// Why the last try has failed, what still works and what to do, in full sentences; nil if it hasn't.
    var problem: String?
    /// How many tries have ended; see `NightlyReply.attempt`.
    var attempts: UInt64 = 0

    enum CodingKeys: String, CodingKey {
        case state, destination, node, problem, attempts
        case lastGood = "last_good"
        case ageSeconds = "age_seconds"
    }

    /// Creates a status without a backup.
    init(_ state: State, destination: String) { (self.state, self.destination) = (state, destination) }
}
