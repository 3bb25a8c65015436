public import ClusterState
public import Releases
public import Wire

/// A release (one version of a site) together with the number under which it was published.
///
/// The highest known edition is the current one on every node. There is no vote: a single node can publish, and after a
/// partition `ReleaseOrder` gives the latest publication the highest number. A rollback publishes an old release again.
public struct Edition: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// One more than the highest number that the publisher knew; 0 for a release that is not published in this cluster.
    public let number: UInt64
    /// The node that published the release. It breaks the tie between equal numbers.
    public let publisher: NodeID
    /// The ID of the release.
    public let release: ReleaseID

    /// Creates an edition.
    public init(number: UInt64, publisher: NodeID, release: ReleaseID) {
        self.number = number
        self.publisher = publisher
        self.release = release
    }

    /// Whether no node has published it under this number: it is from a former cluster, or has lost against another.
    var isAnonymous: Bool { publisher == NodeID(high: 0, low: 0) }

    /// Whether `right` has the higher number, or breaks the tie.
    public static func < (left: Edition, right: Edition) -> Bool {
        (left.number, left.publisher, left.release) < (right.number, right.publisher, right.release)
    }

    /// The number, if there is one, and the short release ID: `7 (3fa9c1d2)`.
    public var description: String { number == 0 ? release.short : "\(number) (\(release.short))" }
}

/// An entry of a release list: an edition and its metadata.
public struct PublishedRelease: Hashable, Sendable {
    /// The release's ID and its position in the publishing order.
    public let edition: Edition
    /// When the release was published, in seconds since 1970; 0 if the node did not know the time.
    public var time: UInt64
    /// The number of files.
    public var files: UInt32
    /// The total size of the files in bytes.
    public var bytes: UInt64
    /// Where the release came from, for display: `folder public on oak`.
    public var origin: String
    /// The key that opens the draft's preview; nil if the release is not a draft.
    public var draftKey: DraftKey?
    /// The host whose site this is; nil for the main site, which all other hosts serve.
    public var site: HostName?
    /// The publication's place in the order of changes; nil without a number, or from an older version.
    public var stamp: CausalStamp?

    /// Whether the release is an unpublished draft.
    public var isDraft: Bool { draftKey != nil }

    /// The maximum length of `origin` in UTF-8 bytes. Longer text is truncated.
    public static let maxOriginLength = 80

    /// Creates a list entry.
    public init(_ edition: Edition, time: UInt64 = 0, files: UInt32 = 0, bytes: UInt64 = 0, origin: String = "") {
        self.edition = edition
        self.time = time
        self.files = files
        self.bytes = bytes
        var truncated = origin[...]
        while truncated.utf8.count > Self.maxOriginLength { truncated = truncated.dropLast() }
        self.origin = String(truncated)
    }

    /// The time allowed for copying the release over a slow link to a slow SD card, at 1 MB/s.
    public var maxTransferDuration: Duration { .seconds(Int64(clamping: bytes / 1_000_000)) }

    /// Whether `time` is a real timestamp. Without a clock, drafts are stamped a second apart only to order them.
    public var isTimeKnown: Bool { time > 1_000_000_000 }

    /// This release without number and publisher, so that every node that imports it creates the same entry.
    public var unnumbered: PublishedRelease { renumbered(0, by: NodeID(high: 0, low: 0)) }

    /// Returns this release at the place in the list directly after the current edition.
    func listed(below current: Edition) -> PublishedRelease {
        renumbered(current.number - (current.isAnonymous ? 1 : 0), by: NodeID(high: 0, low: 0), stamp: stamp)
    }

    /// Returns this release with another number, publisher and stamp, and without a draft key.
    func renumbered(_ number: UInt64, by publisher: NodeID, stamp: CausalStamp? = nil) -> PublishedRelease {
        var new = PublishedRelease(
            Edition(number: number, publisher: publisher, release: edition.release), time: time, files: files,
            bytes: bytes, origin: origin)
        (new.site, new.stamp) = (site, number == 0 ? nil : stamp)
        return new
    }
}
