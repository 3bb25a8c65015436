internal import Publishing
internal import Releases
internal import Wire

/// Releases from a version of Bramble without site replication. They are in the store, but on no release list.
enum LegacyReleases {
    /// The newest releases in `history`, except the welcome page, up to the release list's limit for unnumbered
    /// entries.
    static func list(_ history: [ReleaseID], in store: ObjectStore) -> [PublishedRelease] {
        let releases = history.lazy.compactMap { id -> PublishedRelease? in
            // A release whose manifest is damaged or missing cannot be served again.
            guard let manifest = try? store.manifest(id), !PlaceholderSite.isEntireContent(of: manifest) else {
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
