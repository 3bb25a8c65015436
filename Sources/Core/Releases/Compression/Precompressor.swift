internal import Synchronization

/// Adds compressed variants of its files to a release before the release is served.
///
/// Variants are reused from earlier releases, so an unchanged site keeps its release ID and only changed files are
/// compressed.
struct Precompressor {
    private let store: ObjectStore
    private let shouldContinue: @Sendable () -> Bool
    private var batch: ObjectBatch
    private var effort = Compression.Effort.quick
    private var pool: BackgroundWorkers
    /// The variants generated so far, because a site may have the same content at several paths.
    private var newVariants: [CompressionJob: StoredFile] = [:]

    /// Smaller files fit into one packet anyway.
    private static let minFileSize: UInt64 = 1024
    /// Larger files take too much memory and time on a Pi.
    private static let maxFileSize: UInt64 = 16 << 20
    /// Sites within these limits are compressed with the `thorough` effort.
    static let smallSiteLimits = (files: 1000, bytes: UInt64(8 << 20))
    /// How many files are handled between two checks for cancellation.
    private static let maxBatchFiles = 256

    init(
        for store: ObjectStore, pin: ObjectPin?, pool: BackgroundWorkers = BackgroundWorkers(),
        while shouldContinue: @escaping @Sendable () -> Bool
    ) {
        (self.store, self.pool) = (store, pool)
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
            return variants.isEmpty ? site : (try? Self.merge(variants, into: site)) ?? site
        } catch {
            batch.discard()
            guard case .store(.noSpace) = error else { throw error }
            return site
        }
    }

    /// Returns a manifest entry for each file that gets variants, whether reused or newly compressed, in path order.
    private mutating func makeVariantEntries(for site: Manifest) throws(ImportError) -> [Manifest.Entry] {
        let (candidates, sidecars) = (candidates(in: site), SidecarIndex(site))
        let bytes = candidates.reduce(0) { $0 + site.files.line(at: $1).size }
        if candidates.count <= Self.smallSiteLimits.files, bytes <= Self.smallSiteLimits.bytes { effort = .thorough }
        // Each thorough brotli encoder can take an estimated 32 MB.
        if effort == .thorough { pool.count = min(pool.count, 2) }
        let wereIncompressible = store.directory.incompressibleObjects.withLock { [effort] in $0[effort] ?? [] }
        var (variants, incompressible) = ([Manifest.Entry](), Set<UInt64>())
        let reusable = try findReusableVariants(for: candidates, in: sidecars)
        var rest = candidates.indices
        while !rest.isEmpty {
            guard shouldContinue() else { throw .cancelled }
            do throws(StoreError) {
                var (files, jobs) = ([(path: String, job: CompressionJob, reused: StoredFile?)](), JobBatch())
                while files.count < Self.maxBatchFiles, let index = rest.first {
                    let (file, reused) = (site.files[candidates[index]], reusable[index])
                    let job = CompressionJob(file, sidecars: sidecars[file.path])
                    let isKnown =
                        reused != nil || newVariants[job] != nil
                        || job.sidecars.isEmpty && wereIncompressible.contains(file.object.prefix)
                    guard isKnown || jobs.add(job) else { break }
                    files.append((CompressedVariants.path(for: file.path), job, reused))
                    rest.removeFirst()
                }
                try compress(jobs.all)
                for (path, job, reused) in files {
                    if let packed = reused ?? newVariants[job] {
                        variants.append(Manifest.Entry(path: path, object: packed.object, size: packed.size))
                    } else if job.sidecars.isEmpty {
                        incompressible.insert(job.file.object.prefix)
                    }
                }
            } catch {
                throw .store(error)
            }
        }
        store.directory.incompressibleObjects.withLock { [effort] in $0 = [effort: incompressible] }
        return variants.filter { $0.path.utf8.count <= Manifest.maximumPathBytes }
    }

    /// Returns the manifest with the variants inserted where they sort.
    private static func merge(_ variants: [Manifest.Entry], into site: Manifest) throws(ManifestError) -> Manifest {
        let position = CompressedVariants.entryRange(in: site.files).lowerBound
        var builder = ManifestBuilder()
        for file in site.files[..<position] { try builder.append(file) }
        for variant in variants { try builder.append(variant) }
        for file in site.files[position...] { try builder.append(file) }
        return try builder.finish()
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
        let neededBytes = all.reduce(0) { $0 + site.files.line(at: $1).text.count + Self.variantLineOverhead }
        if all.count <= remainingEntries, neededBytes <= remainingBytes { return all }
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
    private static func earlierReleases(in store: ObjectStore) -> [ReleaseID] {
        let history = ((try? store.history) ?? []).prefix(2)
        let others = ((try? store.releases) ?? []).filter { !history.contains($0) }.map { release in
            (release, time: (try? store.savedAt(release)).flatMap { $0 } ?? 0)
        }.sorted { $0.time > $1.time }.prefix(maxOtherReleases).map(\.0)
        return history + others
    }

    /// How many releases outside the history are searched for variants. Low, because each may have 100,000 files.
    private static let maxOtherReleases = 4

    /// Returns, for each candidate, an earlier release's variants for the same path, content and sidecars (such as
    /// `app.js.br`). The manifests are loaded one at a time, because each may take 32 MB.
    private func findReusableVariants(for candidates: [Int], in site: SidecarIndex) throws(ImportError) -> [StoredFile?]
    {
        var found = [StoredFile?](repeating: nil, count: candidates.count)
        for id in Self.earlierReleases(in: store) where found.contains(where: { $0 == nil }) {
            guard let release = (try? store.manifest(id)).map(SidecarIndex.init) else { continue }
            for index in candidates.indices {
                guard !index.isMultiple(of: Self.maxBatchFiles) || shouldContinue() else { throw .cancelled }
                guard found[index] == nil else { continue }
                let file = site.manifest.files[candidates[index]]
                guard let packed = release.manifest.compressedVariants(of: file.path),
                    release.manifest.files[file.path]?.object == file.object, release[file.path] == site[file.path]
                else { continue }
                do throws(StoreError) {
                    guard try batch.pinAndCheckExists(packed.object, size: packed.size) else { continue }
                } catch { throw .store(error) }
                found[index] = StoredFile(object: packed.object, size: packed.size)
            }
        }
        return found
    }

    /// Compresses files in parallel, and stages their variants.
    private mutating func compress(_ jobs: [CompressionJob]) throws(StoreError) {
        let results = pool.map(jobs) { [store, effort] job in
            Result { () throws(StoreError) in try job.run(in: store, effort) }
        }
        for (job, result) in zip(jobs, results) {
            guard let (id, bytes) = try result.get() else { continue }
            let isStored = try batch.pinAndCheckExists(id, size: UInt64(bytes.count))
            if !isStored {
                try bytes.withUnsafeBufferPointer { bytes throws(StoreError) in
                    try batch.add(UnsafeRawBufferPointer(bytes), as: id)
                }
            }
            newVariants[job] = StoredFile(object: id, size: UInt64(bytes.count))
        }
    }

    /// Whether the file's media type is an already compressed format.
    private static func isCompressed(_ path: ArraySlice<UInt8>) -> Bool {
        let type = MediaTypes.type(of: String(decoding: path, as: UTF8.self))
        return compressedTypes.contains(type) || compressedTypePrefixes.contains { type.utf8.starts(with: $0.utf8) }
    }

    private static let compressedTypePrefixes = [
        "audio/", "video/", "application/vnd.openxml", "application/vnd.oasis",
    ]

    private static let compressedTypes: Set<String> = [
        "application/epub+zip", "application/gzip", "application/pdf", "application/x-7z-compressed",
        "application/x-bzip2", "application/x-xz", "application/zip", "application/zstd", "font/woff", "font/woff2",
        "image/apng", "image/avif", "image/gif", "image/heic", "image/jpeg", "image/jxl", "image/png", "image/webp",
    ]
}

/// The jobs that run together. Their files and results are in memory at once, so a large file runs alone.
private struct JobBatch {
    private(set) var all: [CompressionJob] = []
    private var bytes: UInt64 = 0

    private static let maxBytes: UInt64 = 2 << 20

    /// Adds a job unless the batch has it. Returns false if it doesn't fit.
    mutating func add(_ job: CompressionJob) -> Bool {
        if all.contains(job) { return true }
        guard all.isEmpty || bytes + job.file.size <= Self.maxBytes else { return false }
        all.append(job)
        bytes += job.file.size
        return true
    }
}
