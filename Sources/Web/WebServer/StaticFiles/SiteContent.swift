internal import NIOCore
internal import Releases
internal import SiteRules
internal import Wire

/// A release loaded for serving: its path index, its rules, and its file caches.
final class SiteContent: Sendable {
    /// What a request path resolves to.
    enum Resolution {
        case file(PreparedFile)
        /// A redirect to an encoded `Location`. With `appendsQuery`, the request's query must be appended.
        case redirect(to: String, ResponseStatus, appendsQuery: Bool)
        /// Proxy the request to this path on another web server.
        case proxy(WebOrigin, path: String)
        /// An error status, with the site's own page for it if there is one.
        case errorPage(PreparedFile?, ResponseStatus)
        /// Neither a file nor a forced rule matches.
        case noMatch
    }

    let release: ReleaseID
    /// Whether this is a draft, visible only to those who know its URL.
    let isDraft: Bool
    let index: SiteIndex
    let redirects: RedirectRules
    let headers: HeaderRules
    private let shared: SharedManifest
    private let smallFiles: SmallFileCache
    private let fileCache = PreparedFileCache()
    private let memoryQuota: MemoryQuota
    private let maxCachedFileSize: UInt64
    private let store: ObjectStore
    private let sentFiles: SentFileSet
    let corruptionReporter: CorruptionReporter

    /// Uncached files up to this size are verified before they are first sent, which takes a millisecond or two. Larger
    /// ones are reported for verification in the background.
    private static let maxInlineVerifySize: UInt64 = 64 << 10
    /// A manifest with this many entries takes about 2 MB.
    static let minEntriesToReduce = 20_000

    /// Loads the rules and preloads the small files. Call ``checkComplete(_:in:)`` first, unless
    /// `allowsMissingObjects` is set: then the first missing object is reported as broken, and loading continues.
    init(
        _ manifest: Manifest, from store: ObjectStore, budget: ServedSite.MemoryBudget,
        corruptionReporter: CorruptionReporter,
        isDraft: Bool = false, allowsMissingObjects: Bool = false, reusing earlier: SiteContent? = nil
    ) throws(StoreError) {
        release = manifest.id
        self.isDraft = isDraft
        index = SiteIndex(manifest)
        shared = SharedManifest(manifest, in: store)
        // Missing rule files are never tolerated, because protected pages would become public.
        redirects = RedirectRules(try store.readRulesFile("_redirects", of: manifest))
        headers = HeaderRules(try store.readRulesFile("_headers", of: manifest))
        smallFiles = try SmallFileCache(
            of: manifest, from: store, budget: budget, reusing: earlier.map { ($0.smallFiles, $0.shared.manifest) },
            corruptionReporter: allowsMissingObjects ? corruptionReporter : nil)
        memoryQuota = MemoryQuota(budget.onDemandBytes)
        maxCachedFileSize = UInt64(max(0, budget.maxFileSize))
        if allowsMissingObjects, let missing = try store.firstMissingObject(of: manifest) {
            corruptionReporter.report(missing, isBroken: true)
        }
        self.store = store
        self.corruptionReporter = corruptionReporter
        sentFiles = SentFileSet(count: manifest.files.count)
    }

    /// Copies the rules of `content`, without its cached files.
    private init(rulesOf content: SiteContent, _ shared: SharedManifest, _ index: SiteIndex, _ sentFiles: SentFileSet) {
        (self.shared, self.index, self.sentFiles) = (shared, index, sentFiles)
        (release, store) = (content.release, content.store)
        (corruptionReporter, isDraft) = (content.corruptionReporter, content.isDraft)
        (redirects, headers) = (content.redirects, content.headers)
        smallFiles = SmallFileCache()
        (memoryQuota, maxCachedFileSize) = (MemoryQuota(0), 0)
    }

    /// A copy without cached files.
    var withoutCaches: SiteContent { SiteContent(rulesOf: self, shared, index, sentFiles) }

    /// Returns a copy that has only the files with hashed names, and no cached files. Returns nil if that would save
    /// little memory: the manifest is small, or most names are hashed.
    func withHashedFilesOnly() -> SiteContent? {
        let entries = shared.manifest.entries
        guard entries.count >= Self.minEntriesToReduce,
            entries.count(where: { HashedFileName.mayContainHash(in: $0.path) }) <= entries.count / 2,
            let hashed = try? shared.manifest.filter(HashedFileName.mayContainHash)
        else { return nil }
        return SiteContent(
            rulesOf: self, SharedManifest(hashed, in: store), SiteIndex(hashed), SentFileSet(count: hashed.files.count))
    }

    /// Throws unless the store has every object of the release, which must never be served in part.
    static func checkComplete(_ manifest: Manifest, in store: ObjectStore) throws(StoreError) {
        if let missing = try store.firstMissingObject(of: manifest) { throw .objectMissing(missing) }
    }

    /// Whether this content was loaded from `manifest` and `store`.
    func isLoaded(from manifest: Manifest, in store: ObjectStore) -> Bool {
        release == manifest.id && self.store.path == store.path
    }

    /// The `Cache-Control` value for a file, or for a generated response if `file` is nil.
    ///
    /// Responses are revalidated on each use, which the entity tag makes cheap. Files with hashed names are immutable,
    /// and drafts are never stored.
    func cacheControl(_ file: SiteFile? = nil, at path: String = "") -> String {
        if isDraft { return "no-store" }
        guard let file, HashedFileName.isImmutable(path), path.dropFirst() == file.path else { return "no-cache" }
        return "max-age=31536000, immutable"
    }

    // MARK: - Files

    /// The cached file for `key`.
    func cachedFile(_ key: String) -> PreparedFile? { fileCache[key] }

    func cache(_ file: PreparedFile, as key: String) { fileCache.insert(file, at: key) }

    /// Prepares `file` for serving at `path`, with the `_headers` rules applied. A `status` other than 200 makes it an
    /// error page.
    func prepare(
        _ file: SiteFile, at path: String, host: String?, as status: ResponseStatus = .ok
    ) throws(StoreError) -> PreparedFile {
        let base = try prepareBase(of: file)
        let impliedEncoding: String? = file.mediaType == MediaTypes.gzippedSVG ? "gzip" : nil
        guard !headers.isEmpty || path.dropFirst() != file.path || status != .ok || impliedEncoding != nil else {
            return base
        }
        var fileHeaders = base.headers
        fileHeaders.cacheControl = cacheControl(file, at: path)
        fileHeaders.changes = headers.changes(for: RulePath.canonical(decoded: path), host: host)
        if let token = fileHeaders.changes.takeContentEncoding() ?? impliedEncoding {
            try applyDeclared(encoding: token, of: file, in: &fileHeaders)
        }
        let credentials = headers.credentials(for: path, path: "/" + file.path)
        let isAtOwnPath = status == .ok && index.resolve(path) == .file(file)
        // A file served in place of a missing one must not stay cached once that one exists.
        if isDraft || credentials != nil || !isAtOwnPath && fileHeaders.changes.allowsLongCaching {
            fileHeaders.changes.removeCachingChanges()
        }
        if !isAtOwnPath, !isDraft { fileHeaders.cacheControl = "no-cache" }
        if credentials != nil, !isDraft { fileHeaders.cacheControl = "private, no-cache" }
        return PreparedFile(base, with: fileHeaders, credentials: credentials)
    }

    /// Honors a `Content-Encoding` from `_headers` only if the file really has that coding. A rule for a whole folder
    /// also matches uncompressed files, which browsers would then fail to decode. If it does, the response no longer
    /// varies by encoding, and has the uncompressed name's content type: `app.js.gz` is served as JavaScript.
    private func applyDeclared(encoding token: String, of file: SiteFile, in fileHeaders: inout FileHeaders)
        throws(StoreError)
    {
        guard let coding = CompressedVariants.Coding.allCases.first(where: { $0.token == token }) else { return }
        let prefixBytes = try withCorruptionReporting(file.object) { () throws(StoreError) in
            try store.readPrefix(of: file.object, count: CompressionSniffer.sniffLength)
        }
        guard CompressionSniffer.matches(coding, prefixBytes, isComplete: prefixBytes.count == file.size) else {
            return
        }
        (fileHeaders.declaredEncoding, fileHeaders.variesByEncoding) = (token, false)
        let uncompressedPath =
            file.path.hasSuffix(coding.sidecarExtension) ? file.path.dropLast(coding.sidecarExtension.count) : nil
        fileHeaders.contentType = uncompressedPath.map { MediaTypes.type(of: String($0)) } ?? file.mediaType
    }

    /// Prepares `file` as served at its own path, without the site's rules.
    private func prepareBase(of file: SiteFile) throws(StoreError) -> PreparedFile {
        // This key can't collide, because a decoded request path never starts with two slashes.
        let key = "//" + file.path
        if let cached = fileCache[key] { return cached }
        let packed = index.compressedVariants(of: file)
        var reservations: [MemoryReservation] = []
        var content = smallFiles.content(of: file)
        if content == nil { content = try loadIntoMemory(file.object, file.size, &reservations) }
        if content == nil, sentFiles.insert(file.position) { try verifyIntegrity(file) }
        let fileHeaders = FileHeaders(
            contentType: try contentType(of: file, content: content),
            cacheControl: cacheControl(file, at: "/" + file.path),
            release: release.short, variesByEncoding: packed != nil)
        var compressed: [FileVariant] = []
        if let packed {
            var bytes = smallFiles.packedVariants(of: file, packed)
            if bytes == nil { bytes = try loadIntoMemory(packed.object, packed.size, &reservations) }
            compressed = try compressedVariants(of: file, packed, bytes, fileHeaders)
        }
        let prepared = PreparedFile(
            FileVariant(FileVariant.Source(file, content: content), etag: file.etag, headers: fileHeaders),
            compressed: compressed,
            headers: fileHeaders, reservations: reservations)
        fileCache.insert(prepared, at: key)
        return prepared
    }

    /// The variants that the header of a file's packed object lists. `bytes` is that object, if it is in memory.
    private func compressedVariants(
        of file: SiteFile, _ packed: Manifest.Entry, _ bytes: ByteBuffer?, _ fileHeaders: FileHeaders
    ) throws(StoreError) -> [FileVariant] {
        var prefixBytes = bytes.map { Array($0.readableBytesView.prefix(CompressedVariants.headerBytes)) } ?? []
        if prefixBytes.isEmpty {
            prefixBytes = try withCorruptionReporting(packed.object) { () throws(StoreError) in
                try store.readPrefix(of: packed.object, count: CompressedVariants.headerBytes)
            }
        }
        guard let layout = CompressedVariants(prefixBytes, size: packed.size) else { return [] }
        return CompressedVariants.Coding.allCases.compactMap { coding in
            switch layout[coding] {
            case nil: return nil
            case .packed(let part):
                let etag = "\"" + packed.object.description.prefix(32) + "-" + coding.token + "\""
                return FileVariant(
                    FileVariant.Source(packed, part, of: bytes), coding, etag: etag, headers: fileHeaders)
            case .sidecar:
                guard let sidecar = index.file(at: file.path + coding.sidecarExtension) else { return nil }
                let etag = "\"" + sidecar.object.description.prefix(32) + "-" + coding.token + "\""
                return FileVariant(
                    FileVariant.Source(sidecar, content: smallFiles.content(of: sidecar)), coding, etag: etag,
                    headers: fileHeaders)
            }
        }
    }

    /// Reads an object into memory and reserves its size; nil if it is too large or the quota is used up.
    private func loadIntoMemory(
        _ object: ObjectID, _ size: UInt64, _ reservations: inout [MemoryReservation]
    ) throws(StoreError) -> ByteBuffer? {
        guard size <= min(maxCachedFileSize, Self.maxInlineReadSize), let reservation = memoryQuota.reserve(Int(size))
        else { return nil }
        reservations.append(reservation)
        return ByteBuffer(
            bytes: try withCorruptionReporting(object) { () throws(StoreError) in try store.read(object) })
    }

    /// The size of the largest blocking read on an event loop.
    private static let maxInlineReadSize: UInt64 = 256 << 10

    /// Verifies a small file's hash now, by reading it, and reports a large one for verification in the background.
    private func verifyIntegrity(_ file: SiteFile) throws(StoreError) {
        guard file.size <= Self.maxInlineVerifySize else {
            return corruptionReporter.report(file.object, isBroken: false)
        }
        try withCorruptionReporting(file.object) { () throws(StoreError) in _ = try store.read(file.object) }
    }

    /// Runs `read`, and reports `object` as broken if it throws.
    private func withCorruptionReporting<Value>(
        _ object: ObjectID, _ read: () throws(StoreError) -> Value
    ) throws(StoreError) -> Value {
        do throws(StoreError) { return try read() } catch {
            corruptionReporter.report(object, isBroken: true)
            throw error
        }
    }

    private func contentType(of file: SiteFile, content: ByteBuffer?) throws(StoreError) -> String {
        guard TextEncoding.isText(file.mediaType) else { return file.mediaType }
        let prefixBytes: [UInt8]
        if let content {
            prefixBytes = Array(content.readableBytesView.prefix(TextEncoding.sniffLength))
        } else {
            prefixBytes = try withCorruptionReporting(file.object) { () throws(StoreError) in
                try store.readPrefix(of: file.object, count: TextEncoding.sniffLength)
            }
        }
        return TextEncoding.contentType(
            file.mediaType, prefixBytes: prefixBytes, isWholeFile: prefixBytes.count == file.size)
    }

    /// Opens the object that holds a variant's bytes.
    func open(_ source: FileVariant.Source) throws(StoreError) -> OpenFile {
        try withCorruptionReporting(source.object) { () throws(StoreError) in
            let object = try store.open(source.object)
            guard object.size == source.objectSize else { throw .objectCorrupt(source.object) }
            return OpenFile(descriptor: object.takeDescriptor())
        }
    }
}
