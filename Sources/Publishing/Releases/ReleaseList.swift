internal import Releases
public import Wire

/// The list of a site's releases, as the shared records hold it.
public struct ReleaseList: Hashable, Sendable {
    /// So many different ones of those with a number are kept, the current one among them.
    public static let maxReleases = 10
    /// Who goes back and forth gives a few releases many numbers: of those, so many are kept.
    static let maxEditions = 20
    /// So many of those are kept that nodes brought along when they joined.
    public static let maxUnnumbered = 10
    /// So many drafts are kept; they take the place of what was brought along.
    public static let maxDrafts = 3
    private static let kind = "release"

    /// The host whose site it is; nil for the main site.
    public let site: HostName?
    /// The releases, the current one first; those without a number last.
    public let releases: [PublishedRelease]
    /// The names of the records of what was removed under a later number.
    let obsoleteRecordNames: [String]
    /// The highest number that there ever was, as far as the records tell.
    let highestNumber: UInt64

    /// The list that these records hold. What does not make sense in it is passed over, and so is what was removed: a node that was
    /// off may have the same files under an earlier number.
    public init(_ records: SharedRecords, of site: HostName? = nil) {
        self.site = site
        let kind = Self.kind(of: site)
        let removedNumbers = Self.highestRemovedNumbers(of: kind, in: records)
        let removedUpTo =
            site == nil
            ? 0 : records[HostedSites.rangeTombstoneName(kind)].flatMap(HostedSites.decodeRangeTombstone) ?? 0
        // All of a host's releases up to this one were removed together.
        let isInRemovedRange = { (number: UInt64) in number > 0 && number <= removedUpTo }
        var removed = records.tombstoneNames(of: kind).filter { isInRemovedRange(Self.number(in: $0, kind)) }
        releases = records.values(of: kind).compactMap { record in
            guard let release = Self.release(record.value, of: site), Self.recordName(of: release) == record.name else {
                return nil
            }
            let number = release.edition.number
            // A host's release without a number is on its way: it may come again after it was removed.
            let canBeReadded = release.isDraft || site != nil && number == 0
            let isRemoved = !canBeReadded && removedNumbers[release.edition.release.short].map { number < $0 } ?? false
            if isRemoved || isInRemovedRange(number) {
                removed.append(record.name)
                return nil
            }
            return release
        }.sorted {
            // Without a number, the time has to do.
            let (left, right) = ($0.edition.number == 0 ? $0.time : 0, $1.edition.number == 0 ? $1.time : 0)
            return ($0.edition.number, left, $0.edition) > ($1.edition.number, right, $1.edition)
        }
        self.obsoleteRecordNames = removed
        highestNumber = max(releases.first?.edition.number ?? 0, removedNumbers.values.max() ?? 0, removedUpTo)
    }

    /// Under which number files were published last that somebody has removed, by the beginning of the release's ID.
    private static func highestRemovedNumbers(of kind: String, in records: SharedRecords) -> [String: UInt64] {
        var removed: [String: UInt64] = [:]
        for name in records.tombstoneNames(of: kind) {
            let (number, short) = (Self.number(in: name, kind), String(name.suffix(8)))
            if number > 0 { removed[short] = max(removed[short] ?? 0, number) }
        }
        return removed
    }

    /// The number in the name of a record; 0 if there is none that could be one.
    private static func number(in name: String, _ kind: String) -> UInt64 {
        let words = name.dropFirst(kind.count).split(separator: " ")
        guard words.count == 3, let number = UInt64(words[0]), number < 1 << 62 else { return 0 }
        return number
    }

    /// The highest one that has a number.
    public var current: PublishedRelease? { releases.first.flatMap { $0.edition.number > 0 ? $0 : nil } }

    // MARK: - Records

    /// What the names of a list's records begin with. The names of hosts are too long for it.
    static func kind(of site: HostName?) -> String {
        guard let site else { return kind }
        let digits = String(Checksum64.of(site.description.utf8), radix: 16)
        return "\(HostedSites.kind) " + String(repeating: "0", count: 16 - digits.utf8.count) + digits
    }

    /// The name of the record of a release.
    static func recordName(of release: PublishedRelease) -> String {
        let edition = release.edition
        return "\(kind(of: release.site)) \(edition.number) \(edition.publisher) \(edition.release.short)"
    }

    /// The record of a release. Every node makes the same, so it does not matter who makes it first.
    static func record(of release: PublishedRelease) -> SharedRecord? {
        let version = SharedRecord.Version(count: 1, node: release.edition.publisher)
        return SharedRecord(recordName(of: release), version, value(of: release))
    }

    static func value(of release: PublishedRelease) -> [UInt8] {
        var writer = ByteWriter(capacity: 160)
        if let site = release.site { writer.writeString(site.description) }
        writer.publishedRelease(release)
        if let draft = release.draftKey { writer.writeInteger(draft.number) }
        return writer.bytes
    }

    private static func release(_ value: [UInt8], of site: HostName?) -> PublishedRelease? {
        var reader = ByteReader(value)
        if let site { guard (try? reader.readString()) == site.description else { return nil } }
        guard var release = try? reader.publishedRelease() else { return nil }
        if release.edition.number == 0 { release.draftKey = (try? reader.readInteger()).map(DraftKey.init) }
        release.site = site
        return release
    }

    // MARK: - What is too many

    /// Those that are too many. Every node comes to the same ones.
    var excess: [PublishedRelease] {
        let numbered = releases.filter { $0.edition.number > 0 }
        let published = Set(numbered.map(\.edition.release))
        // One that was published has a number, and is no draft any more.
        let obsolete = releases.filter { $0.edition.number == 0 && published.contains($0.edition.release) }
        let drafts = releases.filter { $0.isDraft && !published.contains($0.edition.release) }
        let others = releases.filter {
            $0.edition.number == 0 && !$0.isDraft && !published.contains($0.edition.release)
        }
        guard site == nil else {
            return Self.excess(of: numbered, limit: HostedSites.maxReleases) + obsolete + Array(others.dropFirst())
                + Array(drafts.dropFirst())
        }
        let unnumberedLimit = Self.maxUnnumbered - min(drafts.count, Self.maxDrafts)
        return Self.excess(of: numbered, limit: Self.maxReleases) + obsolete + Array(drafts.dropFirst(Self.maxDrafts))
            + Array(others.dropFirst(unnumberedLimit))
    }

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

extension SharedRecords {
    /// Forgets the releases that are too many for their list.
    mutating func pruneReleases() {
        for list in [ReleaseList(self)] + HostedSites(self).listsIncludingRemoved {
            for name in list.excess.map(ReleaseList.recordName) + list.obsoleteRecordNames { purge(name) }
        }
    }
}
