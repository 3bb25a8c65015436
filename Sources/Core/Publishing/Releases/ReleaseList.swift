public import ClusterState
internal import Releases
public import Wire

/// A site's release list, decoded from the shared records.
public struct ReleaseList: Hashable, Sendable {
    /// How many distinct numbered releases are retained, including the current one.
    public static let maxReleases = 10
    /// How many numbered entries are retained. Repeated rollbacks give a few releases many numbers.
    static let maxEditions = 20
    /// How many unnumbered releases are retained, such as those that nodes had when they joined.
    public static let maxUnnumbered = 10
    /// How many drafts are retained. They count against `maxUnnumbered`.
    public static let maxDrafts = 3
    /// How many drafts a hosted site retains.
    public static let maxHostedDrafts = 1
    private static let kind = "release"

    /// The host whose site it is; nil for the main site.
    public let site: HostName?
    /// The releases, the current one first; those without a number last.
    public let releases: [PublishedRelease]
    /// The names of the records that a tombstone with a later number has made obsolete.
    let obsoleteRecordNames: [String]
    /// The highest number ever used, according to the records and tombstones.
    public let highestNumber: UInt64
    /// The last removal of the whole site, and the entries in its range that aren't purged yet, lowest first.
    let removal: SiteRemoval?, removedReleases: [PublishedRelease]
    let order: ReleaseOrder

    /// Decodes a site's list, skipping malformed records and removed releases.
    ///
    /// A removal also hides the same release under earlier numbers, which a node that was offline may still have.
    public init(_ records: SharedRecords, of site: HostName? = nil) {
        self.site = site
        let kind = Self.recordKind(of: site)
        let removedNumbers = Self.highestRemovedNumbers(of: kind, in: records)
        removal = site.flatMap { SiteRemoval(of: $0, in: records) }
        let removedUpTo = removal?.number ?? 0
        var inRange: [PublishedRelease] = []
        // A hosted site's range tombstone covers all numbers up to this one.
        let isInRemovedRange = { (number: UInt64) in number > 0 && number <= removedUpTo }
        var removed = records.tombstoneNames(of: kind).filter { isInRemovedRange(Self.number(in: $0, kind)) }
        releases = records.values(of: kind).compactMap { record in
            guard let release = Self.decodeRelease(record.value, of: site), Self.recordName(of: release) == record.name
            else {
                return nil
            }
            let number = release.edition.number
            // A draft or a hosted site's pending release may be added again after its removal.
            let canBeReadded = release.isDraft || site != nil && number == 0
            let isRemoved = !canBeReadded && removedNumbers[release.edition.release.short].map { number < $0 } ?? false
            if isRemoved || isInRemovedRange(number) {
                removed.append(record.name)
                if !isRemoved { inRange.append(release) }
                return nil
            }
            return release
        }.sorted {
            // Unnumbered releases are ordered by time.
            let (left, right) = ($0.edition.number == 0 ? $0.time : 0, $1.edition.number == 0 ? $1.time : 0)
            return ($0.edition.number, left, $0.edition) > ($1.edition.number, right, $1.edition)
        }
        (obsoleteRecordNames, removedReleases) = (removed, inRange.sorted { $0.edition < $1.edition })
        order = ReleaseOrder(releases)
        highestNumber = max(releases.first?.edition.number ?? 0, removedNumbers.values.max() ?? 0, removedUpTo)
    }

    /// Returns the highest removed number of each release, keyed by its short ID.
    private static func highestRemovedNumbers(of kind: String, in records: SharedRecords) -> [String: UInt64] {
        var removed: [String: UInt64] = [:]
        for name in records.tombstoneNames(of: kind) {
            let (number, short) = (Self.number(in: name, kind), String(name.suffix(8)))
            if number > 0 { removed[short] = max(removed[short] ?? 0, number) }
        }
        return removed
    }

    /// Parses the release number from a record name; 0 if the name has no valid number.
    private static func number(in name: String, _ kind: String) -> UInt64 {
        let words = name.dropFirst(kind.count).split(separator: " ")
        guard words.count == 3, let number = UInt64(words[0]), number < 1 << 62 else { return 0 }
        return number
    }

    /// The release with the highest number; nil if none is numbered.
    public var current: PublishedRelease? { releases.first.flatMap { $0.edition.number > 0 ? $0 : nil } }

    /// The latest release that has lost against the current one, whose author didn't know of it.
    public var lostRelease: PublishedRelease? { order.latest == current ? order.unseen : nil }

    /// Whether the site was removed by someone who didn't know of the current release, nor its author of the removal.
    public var hasSurvivedRemoval: Bool { removal?.stamp.flatMap { current?.stamp?.includesAll(of: $0) } == false }

    /// The stamps that the next change of the site has to follow.
    var stamps: [CausalStamp] { order.all + [removal?.stamp].compactMap { $0 } }

    // MARK: - Records

    /// Returns the prefix of a list's record names. Host names are too long for it, so they are hashed.
    static func recordKind(of site: HostName?) -> String {
        guard let site else { return kind }
        let digits = String(Checksum64.of(site.description.utf8), radix: 16)
        return "\(HostedSites.kind) " + String(repeating: "0", count: 16 - digits.utf8.count) + digits
    }

    /// Returns the name of a release's record.
    static func recordName(of release: PublishedRelease) -> String {
        let edition = release.edition
        return "\(recordKind(of: release.site)) \(edition.number) \(edition.publisher) \(edition.release.short)"
    }

    /// Returns a release's record. Every node creates an identical one, so concurrent inserts do not conflict.
    static func record(of release: PublishedRelease) -> SharedRecord? {
        let version = SharedRecord.Version(count: 1, node: release.edition.publisher)
        return SharedRecord(recordName(of: release), version, recordValue(of: release))
    }

    /// Encodes the value of a release's record.
    static func recordValue(of release: PublishedRelease) -> [UInt8] {
        var writer = ByteWriter(capacity: 160)
        if let site = release.site { writer.writeString(site.description) }
        writer.writePublishedRelease(release)
        if let draft = release.draftKey { writer.writeInteger(draft.number) }
        // An older version writes the same record without it. Of equal versions, the longer value wins.
        release.stamp?.write(to: &writer)
        return writer.bytes
    }

    /// Decodes a record's value; nil if it is malformed or belongs to another site.
    private static func decodeRelease(_ value: [UInt8], of site: HostName?) -> PublishedRelease? {
        var reader = ByteReader(value)
        if let site { guard (try? reader.readString()) == site.description else { return nil } }
        guard var release = try? reader.readPublishedRelease() else { return nil }
        if release.edition.number == 0 {
            release.draftKey = (try? reader.readInteger()).map(DraftKey.init)
        } else {
            release.stamp = try? CausalStamp(from: &reader)
        }
        release.site = site
        return release
    }

    // MARK: - Retention

    /// The entries beyond the retention limits. Every node computes the same ones.
    var entriesToPrune: [PublishedRelease] {
        let numbered = releases.filter { $0.edition.number > 0 }
        let published = Set(numbered.map(\.edition.release))
        // Once a release has a number, its draft or unnumbered entry is obsolete.
        let obsolete = releases.filter { $0.edition.number == 0 && published.contains($0.edition.release) }
        let unpublished = releases.filter { $0.isDraft && !published.contains($0.edition.release) }
        // A source can make a preview again, so people's drafts are kept first.
        let drafts = unpublished.filter { !$0.isPreview } + unpublished.filter(\.isPreview)
        let others = releases.filter {
            $0.edition.number == 0 && !$0.isDraft && !published.contains($0.edition.release)
        }
        guard site == nil else {
            return Self.excess(of: numbered, limit: HostedSites.maxReleases) + obsolete + Array(others.dropFirst())
                + Array(drafts.dropFirst(Self.maxHostedDrafts))
        }
        let unnumberedLimit = Self.maxUnnumbered - min(drafts.count, Self.maxDrafts)
        return Self.excess(of: numbered, limit: Self.maxReleases) + obsolete + Array(drafts.dropFirst(Self.maxDrafts))
            + Array(others.dropFirst(unnumberedLimit))
    }

    /// Returns the numbered entries beyond `limit` distinct releases, and repeats beyond `maxEditions` entries.
    private static func excess(of numbered: [PublishedRelease], limit: Int) -> [PublishedRelease] {
        var (kept, count, excess) = (Set<ReleaseID>(), 0, [] as [PublishedRelease])
        for release in numbered {
            let isKnown = kept.contains(release.edition.release)
            if isKnown ? count >= maxEditions : kept.count >= limit {
                excess.append(release)
            } else {
                kept.insert(release.edition.release)
                count += 1
            }
        }
        return excess
    }
}
