/// The second copies of the manifests, in `release-copies`. Without its manifest, all files of a release are lost.
struct ManifestCopies {
    let store: ObjectStore
    private var directory: StoreDirectory { store.directory }

    static let folder = "release-copies"

    /// The releases that have a copy.
    var releases: [ReleaseID] { ((try? directory.names(in: Self.folder)) ?? []).compactMap { ReleaseID($0) } }

    /// Writes the copy, unless it is intact.
    func save(_ manifest: Manifest) throws(StoreError) {
        guard !isIntact(manifest.id) else { return }
        try directory.makeDirectory(Self.folder, in: ".")
        try directory.writeAtomically(name(of: manifest.id), in: Self.folder, with: manifest.encoded)
    }

    /// Replaces a manifest with its copy, if that is intact. A rename also works on a full disk, and the next garbage
    /// collection writes a new copy.
    func restore(_ id: ReleaseID) {
        guard isIntact(id), (try? directory.size(of: "releases/\(id)")) != nil || hasAllObjects(id) else { return }
        try? directory.rename(name(of: id), to: "releases/\(id)")
    }

    /// Restores the manifests that are missing.
    func restoreMissing() { Set(releases).subtracting((try? store.releases) ?? []).forEach(restore) }

    func removeAll(except kept: Set<ReleaseID>) throws(StoreError) {
        for id in releases where !kept.contains(id) { try directory.remove(name(of: id)) }
    }

    private func name(of id: ReleaseID) -> String { "\(Self.folder)/\(id)" }

    private func isIntact(_ id: ReleaseID) -> Bool { (try? store.verifyManifest(id, at: name(of: id))) != nil }

    /// False for a release that an earlier version has collected, which leaves the copy behind.
    private func hasAllObjects(_ id: ReleaseID) -> Bool {
        guard let text = try? directory.read(name(of: id), limit: UInt64(Manifest.maximumEncodedBytes)) else {
            return false
        }
        return (try? store.missingObjects(of: Manifest(decoding: text)))?.isEmpty == true
    }
}
