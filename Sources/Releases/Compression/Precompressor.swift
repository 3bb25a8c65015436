/// Adds compressed variants of its files to a release before the release is served.
///
/// Variants are reused from earlier releases, so an unchanged site keeps its release ID and only changed files are
/// compressed.
struct Precompressor {
    private let store: ObjectStore
    private let shouldContinue: @Sendable () -> Bool
    private var batch: ObjectBatch
    private var effort = Compression.Effort.quick
    /// The variants generated so far, by content, because a site may have the same content at several paths.
    private var variantsByContent: [ObjectID: StoredFile?] = [:]

    /// Smaller files fit into one packet anyway.
    private static let minFileSize: UInt64 = 1024
    /// Larger files take too much memory and time on a Pi.
    private static let maxFileSize: UInt64 = 16 << 20
    /// Sites within these limits are compressed with the `thorough` effort.
    static let smallSiteLimits = (files: 1000, bytes: UInt64(8 << 20))
    /// The number of leading bytes that are compressed to test whether a file is compressible.
    private static let sampleSize = 16 << 10

    init(for store: ObjectStore, pin: ObjectPin?, while shouldContinue: @escaping @Sendable () -> Bool) {
        self.store = store
        self.shouldContinue = shouldContinue
        batch = ObjectBatch(store.directory, pin: pin)
    }

    /// Returns the manifest with all worthwhile variants added. If the disk is full, it is returned unchanged, because
    /// an uncompressed site is better than none.
    mutating func precompress(_ site: Manifest) throws(ImportError) -> Manifest {
        do throws(ImportError) {
            let variants = try makeVariantEntries(for: site)
            do throws(StoreError) { try batch.commit() } catch { throw .store(error) }
            // If the variants would exceed the manifest's limits, publish without them.
            return variants.isEmpty ? site : (try? Manifest(entries: variants + site.files)) ?? site
        } catch {
            batch.discard()
            guard case .store(.noSpace) = error else { throw error }
            return site
        }
    }

    /// Returns a manifest entry for each file that gets variants, whether reused or newly compressed.
    private mutating func makeVariantEntries(for site: Manifest) throws(ImportError) -> [Manifest.Entry] {
        let earlier = Self.earlierReleases(in: store)
        let candidates = candidates(in: site)
        let bytes = candidates.reduce(0) { $0 + site.files.line(at: $1).size }
        if candidates.count <= Self.smallSiteLimits.files, bytes <= Self.smallSiteLimits.bytes { effort = .thorough }
        var variants: [Manifest.Entry] = []
        for position in candidates {
            guard shouldContinue() else { throw .cancelled }
            let file = site.files[position]
            let path = CompressedVariants.path(for: file.path)
            guard path.utf8.count <= Manifest.maximumPathBytes else { continue }
            do throws(StoreError) {
                var packed = try findReusableVariants(file, in: earlier, site: site)
                if packed == nil { packed = try makeVariants(file, in: site) }
                guard let packed else { continue }
                variants.append(Manifest.Entry(path: path, object: packed.object, size: packed.size))
            } catch {
                throw .store(error)
            }
        }
        return variants
    }

    /// Returns the sorted positions of the files to compress. If the manifest can't hold variants for all, the largest
    /// files win.
    private func candidates(in site: Manifest) -> [Int] {
        let all = site.files.indices.filter { position in
            let line = site.files.line(at: position)
            return (Self.minFileSize...Self.maxFileSize).contains(line.size) && !Self.isCompressed(line.path)
        }
        var (remainingEntries, remainingBytes) = (
            Manifest.maximumEntries - site.files.count, Manifest.maximumEncodedBytes - site.encoded.count - 64
        )
        let fitting = all.sorted { site.files.line(at: $0).size > site.files.line(at: $1).size }.prefix { position in
            remainingEntries -= 1
            remainingBytes -= site.files.line(at: position).text.count + Self.variantLineOverhead
            return remainingEntries >= 0 && remainingBytes >= 0
        }
        return fitting.sorted()
    }

    /// The most bytes by which a variant's manifest line can exceed its file's line.
    private static let variantLineOverhead = 32

    /// Returns the releases to reuse variants from: the main site's last two, plus the newest others, because per-host
    /// sites are not in the history.
    private static func earlierReleases(in store: ObjectStore) -> [Manifest] {
        let history = ((try? store.history) ?? []).prefix(2)
        let others = ((try? store.releases) ?? []).filter { !history.contains($0) }.map { release in
            (release, time: (try? store.savedAt(release)).flatMap { $0 } ?? 0)
        }.sorted { $0.time > $1.time }.prefix(maxOtherReleases).map(\.0)
        return (history + others).compactMap { try? store.manifest($0) }
    }

    /// How many releases outside the history are searched for variants. Low, because each may have 100,000 files.
    private static let maxOtherReleases = 4

    /// Returns an earlier release's variants for the same path, content and sidecars (such as `app.js.br`), or nil.
    private mutating func findReusableVariants(
        _ file: Manifest.Entry, in earlier: [Manifest], site: Manifest
    ) throws(StoreError) -> StoredFile? {
        for release in earlier where release.files[file.path]?.object == file.object {
            let hasSameSidecars = CompressedVariants.Coding.allCases.allSatisfy { coding in
                let path = file.path + coding.sidecarExtension
                return release.files[path]?.object == site.files[path]?.object
            }
            guard hasSameSidecars, let packed = release.compressedVariants(of: file.path),
                try batch.pinAndCheckExists(packed.object, size: packed.size)
            else { continue }
            return StoredFile(object: packed.object, size: packed.size)
        }
        return nil
    }

    /// Compresses a file and returns its variants object; nil if the file has no useful variant.
    private mutating func makeVariants(_ file: Manifest.Entry, in site: Manifest) throws(StoreError) -> StoredFile? {
        let sidecars = CompressedVariants.Coding.allCases.map { site.files[file.path + $0.sidecarExtension] }
        let hasNoSidecars = sidecars.allSatisfy { $0 == nil }
        if hasNoSidecars, let cached = variantsByContent[file.object] { return cached }
        // Test a sample first, to avoid reading a large incompressible file.
        let shouldCompress = Self.isCompressible(try store.readPrefix(of: file.object, count: Self.sampleSize))
        let packed =
            !shouldCompress && hasNoSidecars
            ? nil : try compressAndStore(try store.read(file.object), sidecars, shouldCompress)
        if hasNoSidecars { variantsByContent[file.object] = .some(packed) }
        return packed
    }

    /// Whether a quick zstd pass shrinks the sample by at least 10%.
    private static func isCompressible(_ sample: [UInt8]) -> Bool {
        sample.withUnsafeBytes {
            Compression.compress($0, .zstd, .quick, limit: sample.count - sample.count / 10) != nil
        }
    }

    /// Stages the variants object; nil if it would be empty. `sidecars` has the site's own precompressed file for each
    /// coding, which is used if it decompresses to `content`.
    private mutating func compressAndStore(
        _ content: [UInt8], _ sidecars: [Manifest.Entry?], _ shouldCompress: Bool
    ) throws(StoreError) -> StoredFile? {
        let limit = Self.maxVariantSize(content.count)
        var (lengths, packed): ([UInt32], [UInt8]) = ([], [])
        for (coding, sidecar) in zip(CompressedVariants.Coding.allCases, sidecars) {
            if let sidecar, sidecar.size < UInt64(content.count) {
                let sidecarBytes = try store.read(sidecar.object)
                if content.withUnsafeBytes({ Compression.verify(sidecarBytes, coding, decompressesTo: $0) }) {
                    lengths.append(CompressedVariants.sidecarMarker)
                    continue
                }
            }
            let variant =
                !shouldCompress
                ? nil
                : content.withUnsafeBytes {
                    Compression.compress($0, coding, effort, limit: limit)
                }
            lengths.append(UInt32(variant?.count ?? 0))
            packed += variant ?? []
        }
        guard lengths.contains(where: { $0 > 0 }) else { return nil }
        let object = CompressedVariants(lengths: lengths).header + packed
        let id = ObjectID(hashing: object)
        let isStored = try batch.pinAndCheckExists(id, size: UInt64(object.count))
        if !isStored {
            try object.withUnsafeBufferPointer { bytes throws(StoreError) in
                try batch.add(UnsafeRawBufferPointer(bytes), as: id)
            }
        }
        return StoredFile(object: id, size: UInt64(object.count))
    }

    /// A variant must save at least 10%.
    static func maxVariantSize(_ fileSize: Int) -> Int { fileSize - fileSize / 10 }

    /// Whether the file's media type is an already compressed format.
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
