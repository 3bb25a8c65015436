internal import Publishing
internal import Releases
internal import Wire

/// What a node has published before nodes shared their sites: the store has it, and no list of releases does.
enum LegacyReleases {
    /// The latest of these releases that are a person's, as many as the list takes without a number.
    static func list(_ history: [ReleaseID], in store: ObjectStore) -> [PublishedRelease] {
        let releases = history.lazy.compactMap { id -> PublishedRelease? in
            // One whose list of files is damaged or gone can't be served again.
            guard let manifest = try? store.manifest(id), !PackagedSite.isEntireContent(of: manifest) else {
                return nil
            }
            return PublishedRelease(
                Edition(number: 0, publisher: NodeID(high: 0, low: 0), release: id),
                time: (try? store.savedAt(id)).flatMap { $0 } ?? 0, files: UInt32(clamping: manifest.files.count),
                bytes: manifest.totalSize)
        }
        return Array(releases.prefix(ReleaseList.maxUnnumbered))
    }
}
