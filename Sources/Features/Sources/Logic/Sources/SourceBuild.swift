public import Publishing
public import Releases

/// One build that the scheduler has started.
public struct SourceBuild: Hashable, Sendable {
    /// How a build has ended.
    public enum Outcome: Hashable, Sendable {
        /// The release is live, or is a draft.
        case published(SourceRevision, ReleaseID)
        /// It was dropped, because the source has changed meanwhile.
        case outdated
        /// It has failed.
        case failed(SourceFailure)
        /// The nodes have rolled the app's new program back. A retry would only interrupt the app again.
        case rolledBack(SourceRevision, ReleaseID, reason: String)
    }

    /// What to fetch.
    public let head: SourceHead
    /// Whether the result becomes a draft.
    public var isPreview = false
    /// Whether to publish a site even if it looks incomplete.
    public var skipsChecks = false
    /// The draft to remove first, because this preview takes its place.
    public var replacedDraft: ReleaseID?
    /// The source's last release when the build began.
    var base: ReleaseID?
}

/// The releases of the site or app that a source publishes.
public struct SourceTarget: Sendable {
    /// The releases that have a number, the live one first.
    let releases: [PublishedRelease]
    /// The drafts that are previews.
    public let previews: [ReleaseID]
    /// How many drafts the site can have besides those of people.
    let previewCapacity: Int

    /// Reads a site's release list.
    public init(_ list: [PublishedRelease], isMainSite: Bool) {
        releases = list.filter { $0.edition.number > 0 }
        previews = list.filter(\.isPreview).map(\.edition.release)
        let limit = isMainSite ? ReleaseList.maxDrafts : ReleaseList.maxHostedDrafts
        previewCapacity = max(0, limit - (list.count(where: \.isDraft) - previews.count))
    }

    /// The live release; nil if nothing is published.
    public var live: ReleaseID? { releases.first?.edition.release }

    /// Whether a release is live, or has been.
    public func contains(_ release: ReleaseID) -> Bool { releases.contains { $0.edition.release == release } }
}
