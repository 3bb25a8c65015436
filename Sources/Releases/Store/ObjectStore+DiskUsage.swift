extension ObjectStore {
    /// How many bytes of the disk each of these releases takes beside `others` and those before it: so many are free when it goes
    /// together with all after it. One that is not there takes nothing.
    public func diskUsage(of releases: [ReleaseID], excluding others: [ReleaseID]) -> [UInt64] {
        var known = ReferencedObjects()
        for id in others { if let manifest = try? manifest(id) { known.add(manifest) } }
        return releases.map { id in
            guard let manifest = try? manifest(id) else { return 0 }
            defer { known.add(manifest) }
            var new: [UInt64: UInt64] = [:]
            for line in manifest.entries.indices.lazy.map(manifest.entries.line) where !known.contains(line.object) {
                // A disk gives out whole blocks.
                new[line.object.prefix] = line.size / 4096 * 4096 + 4096
            }
            return new.values.reduce(0) { $0.addingReportingOverflow($1).partialValue }
        }
    }
}
