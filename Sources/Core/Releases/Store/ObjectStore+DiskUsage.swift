extension ObjectStore {
    /// Returns each release's disk usage in bytes, not counting objects shared with `others` or with earlier releases
    /// in the list.
    ///
    /// That is the space a release frees when it is removed together with all later ones. A missing release uses 0
    /// bytes.
    public func diskUsage(of releases: [ReleaseID], excluding others: [ReleaseID]) -> [UInt64] {
        var counted = ReferencedObjects()
        for id in others { if let manifest = try? manifest(id) { counted.add(manifest) } }
        return releases.map { id in
            guard let manifest = try? manifest(id) else { return 0 }
            defer { counted.add(manifest) }
            var sizeByObject: [UInt64: UInt64] = [:]
            for line in manifest.entries.indices.lazy.map(manifest.entries.line) where !counted.contains(line.object) {
                // Disk space is allocated in whole blocks.
                sizeByObject[line.object.prefix] = line.size / 4096 * 4096 + 4096
            }
            return sizeByObject.values.reduce(0) { $0.addingReportingOverflow($1).partialValue }
        }
    }
}
