public import Releases
public import Wire

/// A release together with the number under which it was published.
///
/// The highest edition that is known is the current one, on every node: there is no vote, a single node can publish, and
/// after a split both sides come to the same answer. To roll back is to publish an old release under a new number.
public struct Edition: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// One more than the highest number that its publisher knew. 0 stands for a release that nobody has published in this
    /// cluster: a node brought it along.
    public let number: UInt64
    /// The node on which it was published. It decides between two that were published at the same time.
    public let publisher: NodeID
    /// The files.
    public let release: ReleaseID

    /// The release with this number.
    public init(number: UInt64, publisher: NodeID, release: ReleaseID) {
        self.number = number
        self.publisher = publisher
        self.release = release
    }

    /// Whether `right` is current where both are known.
    public static func < (left: Edition, right: Edition) -> Bool {
        (left.number, left.publisher, left.release) < (right.number, right.publisher, right.release)
    }

    /// The number, if there is one, and the beginning of the release's name: `7 (3fa9c1d2)`.
    public var description: String { number == 0 ? release.short : "\(number) (\(release.short))" }
}

/// A line of the list of releases.
public struct PublishedRelease: Hashable, Sendable {
    /// Which release it is, and when in the order of all.
    public let edition: Edition
    /// Seconds of the wall clock when it was published, for people alone; 0 where the node did not know the time.
    public var time: UInt64
    /// How many files it has.
    public var files: UInt32
    /// Their bytes in all.
    public var bytes: UInt64
    /// How it came here, for people: `folder public on oak`.
    public var origin: String
    /// What opens it for those who are to see it before it is published; nil if it is no draft.
    public var draftKey: DraftKey?
    /// The host whose site it is; nil for the main site, which all other hosts have.
    public var site: HostName?

    /// Whether nobody has published it yet, and somebody may.
    public var isDraft: Bool { draftKey != nil }

    /// The longest `origin`, in bytes of UTF-8; what is longer is cut.
    public static let maxOriginLength = 80

    /// A release as it is listed.
    public init(_ edition: Edition, time: UInt64 = 0, files: UInt32 = 0, bytes: UInt64 = 0, origin: String = "") {
        self.edition = edition
        self.time = time
        self.files = files
        self.bytes = bytes
        var truncated = origin[...]
        while truncated.utf8.count > Self.maxOriginLength { truncated = truncated.dropLast() }
        self.origin = String(truncated)
    }

    /// How long it may take to get it onto a slow card over a slow link.
    public var maxTransferDuration: Duration { .seconds(Int64(clamping: bytes / 1_000_000)) }

    /// Whether the node knew the time. Drafts made without it are a second apart, to tell which is the newest.
    public var isTimeKnown: Bool { time > 1_000_000_000 }

    /// The same files as a node brings them along that joins: without a number, and the same whoever brings them.
    public var unnumbered: PublishedRelease { renumbered(0, by: NodeID(high: 0, low: 0)) }

    /// The same files under another number.
    func renumbered(_ number: UInt64, by publisher: NodeID) -> PublishedRelease {
        var new = PublishedRelease(
            Edition(number: number, publisher: publisher, release: edition.release), time: time, files: files,
            bytes: bytes, origin: origin)
        new.site = site
        return new
    }
}
