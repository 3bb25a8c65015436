/// Adds the compressed versions of its files to a release, before anybody serves it.
///
/// What an earlier release has is taken from there: then an unchanged site stays the same release, and one changed page costs as
/// much as one page.
struct VersionMaker {
    private let store: ObjectStore
    private let isWanted: @Sendable () -> Bool
    private var batch: ObjectBatch
    private var effort = Compression.Effort.quick
    /// What was made for a content, for a site may have it in several places.
    private var made: [ObjectID: StoredFile?] = [:]

    /// A smaller file fits into one packet anyway.
    private static let smallest: UInt64 = 1024
    /// A larger one takes a Pi too much memory and time.
    private static let largest: UInt64 = 16 << 20
    /// Sites with no more than this are compressed thoroughly.
    private static let smallSite = (files: 1000, bytes: UInt64(8 << 20))
    /// How much of a file of unknown kind is tried.
    private static let sample = 16 << 10

    init(for store: ObjectStore, hold: ObjectHold?, while isWanted: @escaping @Sendable () -> Bool) {
        self.store = store
        self.isWanted = isWanted
        batch = ObjectBatch(store.directory, hold: hold)
    }

    /// The release with all versions that pay. A full disk has it without them: better large than not at all.
    mutating func complete(_ site: Manifest) throws(ImportError) -> Manifest {
        do throws(ImportError) {
            let versions = try versions(for: site)
            do throws(StoreError) { try batch.commit() } catch { throw .store(error) }
            // Where the list has no room for them, the site goes without.
            return versions.isEmpty ? site : (try? Manifest(entries: versions + site.files)) ?? site
        } catch {
            batch.discard()
            guard case .store(.noSpace) = error else { throw error }
            return site
        }
    }

    private mutating func versions(for site: Manifest) throws(ImportError) -> [Manifest.Entry] {
        let earlier = Self.earlierReleases(in: store)
        let candidates = candidates(in: site)
        let bytes = candidates.reduce(0) { $0 + site.files.line(at: $1).size }
        if candidates.count <= Self.smallSite.files, bytes <= Self.smallSite.bytes { effort = .thorough }
        var versions: [Manifest.Entry] = []
        for position in candidates {
            guard isWanted() else { throw .stopped }
            let file = site.files[position]
            let path = PackedVersions.path(for: file.path)
            guard path.utf8.count <= Manifest.maximumPathBytes else { continue }
            do throws(StoreError) {
                var packed = try known(file, in: earlier, site: site)
                if packed == nil { packed = try make(file, in: site) }
                guard let packed else { continue }
                versions.append(Manifest.Entry(path: path, object: packed.object, size: packed.size))
            } catch {
                throw .store(error)
            }
        }
        return versions
    }

    /// The files that may have versions, in order: as many as the list has room for, and of those the largest.
    private func candidates(in site: Manifest) -> [Int] {
        let all = site.files.indices.filter { position in
            let line = site.files.line(at: position)
            return (Self.smallest...Self.largest).contains(line.size) && !Self.isCompressed(line.path)
        }
        var (count, bytes) = (
            Manifest.maximumEntries - site.files.count, Manifest.maximumEncodedBytes - site.encoded.count - 64
        )
        let fitting = all.sorted { site.files.line(at: $0).size > site.files.line(at: $1).size }.prefix { position in
            count -= 1
            bytes -= site.files.line(at: position).text.count + Self.longerLine
            return count >= 0 && bytes >= 0
        }
        return fitting.sorted()
    }

    /// By how much the line of the versions may be longer than that of the file.
    private static let longerLine = 32

    /// The last two of the main site, and the latest of all others: a site of a host is in no history.
    private static func earlierReleases(in store: ObjectStore) -> [Manifest] {
        let history = ((try? store.history) ?? []).prefix(2)
        let others = ((try? store.releases) ?? []).filter { !history.contains($0) }.map { release in
            (release, time: (try? store.keptSince(release)).flatMap { $0 } ?? 0)
        }.sorted { $0.time > $1.time }.prefix(mostOthers).map(\.0)
        return (history + others).compactMap { try? store.manifest($0) }
    }

    /// Each of them may have a hundred thousand files.
    private static let mostOthers = 4

    /// What an earlier release has at the same path for the same content.
    private mutating func known(
        _ file: Manifest.Entry, in earlier: [Manifest], site: Manifest
    ) throws(StoreError) -> StoredFile? {
        for release in earlier where release.files[file.path]?.object == file.object {
            let hasSameSidecars = PackedVersions.Coding.allCases.allSatisfy { coding in
                let path = file.path + coding.sidecarEnding
                return release.files[path]?.object == site.files[path]?.object
            }
            guard hasSameSidecars, let packed = release.versions(of: file.path),
                try batch.isKnown(packed.object, size: packed.size)
            else { continue }
            return StoredFile(object: packed.object, size: packed.size)
        }
        return nil
    }

    private mutating func make(_ file: Manifest.Entry, in site: Manifest) throws(StoreError) -> StoredFile? {
        let sidecars = PackedVersions.Coding.allCases.map { site.files[file.path + $0.sidecarEnding] }
        let isAlone = sidecars.allSatisfy { $0 == nil }
        if isAlone, let made = made[file.object] { return made }
        // Not all of a large file for nothing.
        let isWorthwhile = Self.shrinks(try store.beginning(of: file.object, count: Self.sample))
        let packed = !isWorthwhile && isAlone ? nil : try pack(try store.read(file.object), sidecars, isWorthwhile)
        if isAlone { made[file.object] = .some(packed) }
        return packed
    }

    private static func shrinks(_ sample: [UInt8]) -> Bool {
        sample.withUnsafeBytes {
            Compression.compress($0, .zstd, .quick, limit: sample.count - sample.count / 10) != nil
        }
    }

    private mutating func pack(
        _ content: [UInt8], _ sidecars: [Manifest.Entry?], _ isWorthwhile: Bool
    ) throws(StoreError) -> StoredFile? {
        // A tenth less is the least that pays.
        let limit = content.count - content.count / 10
        var (lengths, packed): ([UInt32], [UInt8]) = ([], [])
        for (coding, sidecar) in zip(PackedVersions.Coding.allCases, sidecars) {
            if let sidecar, sidecar.size < UInt64(content.count) {
                let own = try store.read(sidecar.object)
                if content.withUnsafeBytes({ Compression.check(own, coding, is: $0) }) {
                    lengths.append(PackedVersions.sidecar)
                    continue
                }
            }
            let version =
                !isWorthwhile
                ? nil
                : content.withUnsafeBytes {
                    Compression.compress($0, coding, effort, limit: limit)
                }
            lengths.append(UInt32(version?.count ?? 0))
            packed += version ?? []
        }
        guard lengths.contains(where: { $0 > 0 }) else { return nil }
        let object = PackedVersions(lengths: lengths).header + packed
        let id = ObjectID(hashing: object)
        let isKnown = try batch.isKnown(id, size: UInt64(object.count))
        if !isKnown {
            try object.withUnsafeBufferPointer { bytes throws(StoreError) in
                try batch.add(UnsafeRawBufferPointer(bytes), as: id)
            }
        }
        return StoredFile(object: id, size: UInt64(object.count))
    }

    /// Whether files with this name are compressed already.
    private static func isCompressed(_ path: ArraySlice<UInt8>) -> Bool {
        let type = MediaTypes.type(of: String(decoding: path, as: UTF8.self))
        return compressedTypes.contains(type)
            || ["audio/", "video/", "application/vnd.openxml", "application/vnd.oasis"].contains(where: type.hasPrefix)
    }

    private static let compressedTypes: Set<String> = [
        "application/epub+zip", "application/gzip", "application/pdf", "application/x-7z-compressed",
        "application/x-bzip2", "application/x-xz", "application/zip", "application/zstd", "font/woff", "font/woff2",
        "image/apng", "image/avif", "image/gif", "image/heic", "image/jpeg", "image/jxl", "image/png", "image/webp",
    ]
}
