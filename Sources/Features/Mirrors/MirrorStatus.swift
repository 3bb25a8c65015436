/// A mirror: a bucket that is kept equal to a site. It has no credential, and no name of a private file.
public struct MirrorStatus: Codable, Hashable, Sendable {
    /// How the bucket compares with the site.
    public enum State: String, Codable, Hashable, Sendable, CaseIterable {
        /// It has the current release.
        case current
        /// It is being brought up to date, or is about to be.
        case syncing
        /// There is no release to copy, so the bucket keeps what it has.
        case waiting
        /// The last attempt has failed, and is repeated.
        case failing
    }

    /// A number of files, and their size.
    public struct Amount: Codable, Hashable, Sendable {
        /// The number of files.
        public var files: Int
        /// Their size in bytes.
        public var bytes: UInt64

        /// Creates an amount.
        public init(files: Int = 0, bytes: UInt64 = 0) { (self.files, self.bytes) = (files, bytes) }
    }

    /// How far a sync is.
    public struct Progress: Codable, Hashable, Sendable {
        /// What it has sent.
        public var sent = Amount()
        /// What it sends in all; zero while it compares.
        public var total = Amount()
        /// The number of objects that it has deleted.
        public var deleted = 0

        /// Creates the progress of a sync that has just begun.
        public init() {}
    }

    /// A complete sync that has changed the bucket.
    public struct Change: Codable, Hashable, Sendable {
        /// What it has sent.
        public var sent: Amount
        /// The number of objects that it has deleted.
        public var deleted: Int
        /// How long it took.
        public var milliseconds: Int
        /// When it ended, in seconds since 1970; nil if the node didn't know the time.
        public var time: UInt64?

        /// Creates a change.
        public init(sent: Amount, deleted: Int, milliseconds: Int, time: UInt64?) {
            (self.sent, self.deleted, self.milliseconds, self.time) = (sent, deleted, milliseconds, time)
        }
    }

    /// The name in the settings.
    public var name: String
    /// The host of the site; nil for the main site.
    public var site: String?
    /// The bucket and the prefix, such as `s3://my-site/blog/`.
    public var bucket: String
    /// How the bucket compares with the site.
    public var state: State
    /// The first digits of the last release that was copied completely; nil before the first.
    public var release: String?
    /// The public files of that release.
    public var content: Amount?
    /// How far a sync is that has run for some seconds; otherwise nil.
    public var progress: Progress?
    /// The last complete sync that has changed the bucket.
    public var lastChange: Change?
    /// Why it fails or waits, and what to do, in full sentences.
    public var problem: String?
    /// What the owner should do although the sync succeeds, in full sentences.
    public var warning: String?
    /// What the site does and a bucket can't, in full sentences.
    public var limitations: [String] = []

    /// Creates the status of a mirror about which nothing is known yet.
    public init(name: String, site: String?, bucket: String) {
        (self.name, self.site, self.bucket, state) = (name, site, bucket, .syncing)
    }

    enum CodingKeys: String, CodingKey {
        case name, site, bucket, state, release, content, progress, problem, warning, limitations
        case lastChange = "last_change"
    }
}
