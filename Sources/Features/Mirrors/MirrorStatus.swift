/// A mirror: a bucket that is kept equal to a site. It has no credential, and no name of a private file.
struct MirrorStatus: Codable, Hashable, Sendable {
    /// How the bucket compares with the site.
    enum State: String, Codable, Hashable, Sendable, CaseIterable {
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
    struct Amount: Codable, Hashable, Sendable {
        /// The number of files.
        var files = 0
        /// Their size in bytes.
        var bytes: UInt64 = 0
    }

    /// How far a sync is.
    struct Progress: Codable, Hashable, Sendable {
        /// What it has sent.
        var sent = Amount()
        /// What it sends in all; zero while it compares.
        var total = Amount()
        /// The number of objects that it has deleted.
        var deleted = 0
    }

    /// A complete sync that has changed the bucket.
    struct Change: Codable, Hashable, Sendable {
        /// What it has sent.
        var sent: Amount
        /// The number of objects that it has deleted.
        var deleted: Int
        /// How long it took.
        var milliseconds: Int
        /// When it ended, in seconds since 1970; nil if the node didn't know the time.
        var time: UInt64?
    }

    /// The name in the settings.
    var name: String
    /// The host of the site; nil for the main site.
    var site: String?
    /// The bucket and the prefix, such as `s3://my-site/blog/`.
    var bucket: String
    /// How the bucket compares with the site.
    var state: State
    /// The first digits of the last release that was copied completely; nil before the first.
    var release: String?
    /// The public files of that release.
    var content: Amount?
    /// How far a sync is that has run for some seconds; otherwise nil.
    var progress: Progress?
    /// The last complete sync that has changed the bucket.
    var lastChange: Change?
    /// Why it fails or waits, and what to do, in full sentences.
    var problem: String?
    /// What the owner should do although the sync succeeds, in full sentences.
    var warning: String?
    /// What the site does and a bucket can't, in full sentences.
    var limitations: [String] = []

    /// Creates the status of a mirror about which nothing is known yet.
    init(name: String, site: String?, bucket: String) {
        (self.name, self.site, self.bucket, state) = (name, site, bucket, .syncing)
    }

    enum CodingKeys: String, CodingKey {
        case name, site, bucket, state, release, content, progress, problem, warning, limitations
        case lastChange = "last_change"
    }
}
