package import Publishing
package import Releases

/// Keeps the releases in `SiteHosting.store`, for a job that adds releases by other means than publishing.
package protocol ReleaseStorage: Sendable {
    /// The releases with missing objects on this node, each with its first damaged or missing file.
    var incompleteReleases: [ReleaseID: String] { get }
    /// Whether something keeps this node from having a site.
    var hasSiteProblem: Bool { get }

    /// Protects a release from garbage collection until it is on the release list.
    func pin(_ release: ReleaseID)
    /// Whether an earlier release may be fetched: it only lacks damaged files, or all of it fits the budget. Blocks.
    func hasRoom(for release: PublishedRelease) -> Bool
    /// Deletes the oldest evictable release to make space. Returns false if nothing was evicted. Blocks.
    func evictOldestRelease() -> Bool
    /// Marks a release as complete, along with any other release that its objects have repaired. Blocks.
    func markRepaired(by release: ReleaseID)
    /// Does the slow part of activating the main site's next release in advance. Blocks.
    func stage(_ manifest: Manifest, isVerified: Bool) throws(StoreError)
}
