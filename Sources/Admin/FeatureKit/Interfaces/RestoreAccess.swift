package import ClusterState
package import NodeCore
package import Releases
package import Wire

/// Replaces this node's state with an earlier one, below the level of the owner's commands.
package protocol RestoreAccess: Sendable {
    /// The ID of the release that this node serves as the main site.
    var servedRelease: String? { get }
    /// Whether the store may have objects of a release that is still arriving.
    var hasRunningDownloads: Bool { get }

    /// Makes the cluster ask the router for the lease of this identity. Doesn't block.
    func adoptLeaseIdentity(_ identity: LANIdentity)
    /// Goes on without the records that this node has lost, if any. Returns false if that can't be saved.
    func giveUpLostRecords() async -> Bool
    /// Waits until a node has stored the current records. Returns why none has; nil if one has.
    func confirmStorage() async -> String?
    /// Returns what `bramble config history` calls a change of the settings; nil if it doesn't list it.
    func idOfChange(_ number: UInt64?) async -> String?
    /// Returns which pages of a release stay closed under these settings; nil if none does.
    func closedPages(of release: ReleaseID, _ host: HostName?, in values: SettingValues, at node: NodeSnapshot)
        -> ClosedPagesReport?
}

/// What is closed in a release and what to do, and why it can't go live if that is so. Both lack the last period.
package typealias ClosedPagesReport = (note: String, refusal: String?)
