public import Publishing
public import Releases
public import Wire

/// Schedules the downloads of earlier releases of which no node in this home has an intact copy.
///
/// They run one at a time, and only while no other release is wanted.
public struct ReleaseRepairs: Sendable {
    private var attempts: [ReleaseID: (backoff: Duration, retryAt: Instant)] = [:]

    private static let backoff = Backoff(from: .seconds(30), to: .seconds(3600))

    /// Creates a schedule without attempts.
    public init() {}

    /// Returns the published releases that no node has, without the current and the pending ones.
    public static func missing(in site: SiteReplication) -> [PublishedRelease] {
        let (report, current) = (site.report, site.siteVersions.compactMap(\.release?.edition.release))
        return report.allReleases.filter { release in
            let id = release.edition.release
            guard !release.isDraft, release.site == nil || release.edition.number > 0 else { return false }
            return !current.contains(id) && !report.nodes.contains { $0.hasOnDisk(id) }
        }
    }

    /// Returns the release that has been due longest, so that a retry never displaces a running download.
    public func next(in site: SiteReplication, at now: Instant) -> PublishedRelease? {
        func dueAt(_ release: PublishedRelease) -> Instant { attempts[release.edition.release]?.retryAt ?? .zero }
        return Self.missing(in: site).filter { dueAt($0) <= now }.min { dueAt($0) < dueAt($1) }
    }

    /// Records that a download has ended. A success backs off too, because a full disk may evict the release again.
    public mutating func didAttempt(_ release: ReleaseID, at now: Instant) {
        attempts = attempts.filter { now < $0.value.retryAt.advanced(by: Self.backoff.limit) }
        let backoff = Self.backoff.delay(after: attempts[release]?.backoff)
        attempts[release] = (backoff, now.advanced(by: backoff))
    }
}
