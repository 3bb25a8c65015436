/// The nightly backup, as all nodes know it. It has no secret.
public struct NightlyStatus: Codable, Hashable, Sendable {
    /// What the nightly backup is doing.
    public enum State: String, CaseIterable, Codable, Hashable, Sendable {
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
    public struct Backup: Codable, Hashable, Sendable {
        /// The file's name.
        public var name: String
        /// Where it is, in the words of ``NightlyStatus/destination``.
        public var destination: String
        /// The name of the node that made it.
        public var node: String
        /// The file's size.
        public var bytes: UInt64
        /// When it began, as Unix time in seconds; nil if the clock wasn't set.
        public var time: UInt64?
        /// Whether it has the state of all apps on all nodes.
        public var complete = true
        /// Which apps' state it lacks, and what else has gone wrong, in full sentences; nil if nothing has.
        public var warning: String?
        /// That it lacks earlier releases or drafts, or that old ones are locked, in full sentences. It raises no alert.
        public var note: String?
        /// Which state folders changed while they were copied, in full sentences; nil if none did.
        public var inconsistency: String?

        /// Creates the description of a backup.
        public init(name: String, destination: String, node: String, bytes: UInt64, time: UInt64?) {
            (self.name, self.destination, self.node, self.bytes, self.time) = (name, destination, node, bytes, time)
        }
    }

    /// What the nightly backup is doing.
    public var state: State
    /// Where backups go: `the USB stick`, `the folder PATH`, or `s3://BUCKET/PREFIX`.
    public var destination: String
    /// The name of the node that is making a backup.
    public var node: String?
    /// The last good backup.
    public var lastGood: Backup?
    /// How old that is; nil if a clock wasn't set.
    public var ageSeconds: UInt64?
    /// Why the last try has failed, what still works and what to do, in full sentences; nil if it hasn't.
    public var problem: String?
    /// How many tries have ended; see ``NightlyReply/attempt``.
    public var attempts: UInt64 = 0

    enum CodingKeys: String, CodingKey {
        case state, destination, node, problem, attempts
        case lastGood = "last_good"
        case ageSeconds = "age_seconds"
    }

    /// Creates a status without a backup.
    public init(_ state: State, destination: String) { (self.state, self.destination) = (state, destination) }
}
