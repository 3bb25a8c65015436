public import Releases
public import Wire

/// What a node still knew when it lost its shared records. It tells the records of its cluster from those of a blank or
/// an outdated card.
public struct RecordLoss: Hashable, Sendable {
    /// The main site's active release, then the earlier ones.
    public let history: [ReleaseID]
    /// The known peers.
    public let peers: [NodeID]

    /// Creates the value from the object store's history and the stored peers.
    public init(history: [ReleaseID], peers: [NodeID]) { (self.history, self.peers) = (history, peers) }

    /// Parses `text`, and skips unknown lines.
    public init(text: String) {
        let lines = text.split(separator: "\n")
        self.init(history: lines.compactMap { ReleaseID(String($0)) }, peers: lines.compactMap { NodeID($0) })
    }

    /// The file format: one ID per line.
    public var text: String { (history.map { "\($0)\n" } + peers.map { "\($0)\n" }).joined() }

    /// Whether the node has the records of its cluster again.
    /// - Parameters:
    ///   - sources: The peers that serve visitors and have the same records as this node.
    ///   - hasLinkedHome: Whether this node has all sites of a linked home.
    public func isOver(_ site: SiteReport, sources: [NodeID], hasLinkedHome: Bool) -> Bool {
        guard !sources.isEmpty || hasLinkedHome else { return false }
        guard let served = site.served?.release else {
            return site.target == nil && (!site.hosts.isEmpty || sources.contains(where: peers.contains))
        }
        // An earlier release is either a rollback, or all that an outdated card has.
        return !history.dropFirst().contains(served)
            || site.allReleases.contains { $0.edition.release == history.first && $0.edition.number > 0 }
    }
}
