internal import NIOCore
internal import Releases
internal import SiteRules
internal import Wire

/// A release as it is served: what is at each path, the small files, and all that was asked for lately.
final class SiteContent: Sendable {
    /// What a path is answered with.
    enum Resolution {
        case file(PreparedFile)
        /// Ready for `Location`. The request's query has to be added if that is said.
        case redirect(to: String, ResponseStatus, appendsQuery: Bool)
        /// What another web server answers for this path.
        case proxy(WebOrigin, path: String)
        /// This status, with a page of the site if it has one for that.
        case errorPage(PreparedFile?, ResponseStatus)
        /// There is nothing, and no rule that goes before a file.
        case noMatch
    }

    let release: ReleaseID
    /// Whether it is shown to those alone who have its address.
    let isDraft: Bool
    let index: SiteIndex
    let redirects: RedirectRules
    let headers: HeaderRules
    private let smallFiles: SmallFileCache
    private let fileCache = PreparedFileCache()
    private let memoryQuota: MemoryQuota
    private let maxCachedFileSize: UInt64
    private let store: ObjectStore
    private let sentFiles: SentFileSet
    private let corruptionReporter: CorruptionReporter

    /// Up to this size, a file that is not in memory is checked before it is first sent: that takes a millisecond or two. Larger ones
    /// are checked afterwards, by others.
    private static let maxInlineVerifySize: UInt64 = 64 << 10

    /// Reads the small files into memory. All objects must be in the store; see ``checkComplete(_:in:)``.
    init(
        _ manifest: Manifest, from store: ObjectStore, budget: ServedSite.MemoryBudget,
        corruptionReporter: CorruptionReporter,
        isDraft: Bool = false, allowsMissingObjects: Bool = false
    ) throws(StoreError) {
        release = manifest.id
        self.isDraft = isDraft
        index = SiteIndex(manifest)
        // Without them, pages with a password would be open: so a gap here is none to tolerate.
        redirects = RedirectRules(try store.readRulesFile("_redirects", of: manifest))
        headers = HeaderRules(try store.readRulesFile("_headers", of: manifest))
        smallFiles = try SmallFileCache(
            of: manifest, from: store, budget: budget,
            corruptionReporter: allowsMissingObjects ? corruptionReporter : nil)
        memoryQuota = MemoryQuota(budget.onDemandBytes)
        maxCachedFileSize = UInt64(max(0, budget.maxFileSize))
        if allowsMissingObjects, let missing = try Self.firstMissingObject(in: manifest, of: store) {
            corruptionReporter.report(missing, isBroken: true)
        }
        self.store = store
        self.corruptionReporter = corruptionReporter
        sentFiles = SentFileSet(count: manifest.files.count)
    }

    /// The same without anything in memory: for a release that few still ask for.
    private init(indexOf content: SiteContent) {
        (release, index, store) = (content.release, content.index, content.store)
        (sentFiles, corruptionReporter, isDraft) = (content.sentFiles, content.corruptionReporter, content.isDraft)
        (redirects, headers) = (content.redirects, content.headers)
        smallFiles = SmallFileCache()
        (memoryQuota, maxCachedFileSize) = (MemoryQuota(0), 0)
    }

    /// What is left of it when another release is served.
    var withoutCaches: SiteContent { SiteContent(indexOf: self) }

    /// Throws unless the store has each file of the release: none is served in part.
    static func checkComplete(_ manifest: Manifest, in store: ObjectStore) throws(StoreError) {
        if let missing = try firstMissingObject(in: manifest, of: store) { throw .objectMissing(missing) }
    }

    private static func firstMissingObject(in manifest: Manifest, of store: ObjectStore) throws(StoreError) -> ObjectID?
    {
        for entry in manifest.entries where try store.size(of: entry.object) != entry.size { return entry.object }
        return nil
    }

    /// Whether it is this release that is served, out of this store.
    func serves(_ manifest: Manifest, from store: ObjectStore) -> Bool {
        release == manifest.id && self.store.path == store.path
    }

    /// Stale pages cost more than a short question: each use is revalidated, which the entity tag makes cheap. What has a hash in its
    /// name never changes. Of a draft, a browser keeps nothing.
    func cacheControl(_ file: SiteFile? = nil, at path: String = "") -> String {
        if isDraft { return "no-store" }
        guard let file, HashedFileName.isImmutable(path), path.dropFirst() == file.path else { return "no-cache" }
        return "max-age=31536000, immutable"
    }

    // MARK: - Files

    /// The file that was asked for lately by this key.
    func cachedFile(_ key: String) -> PreparedFile? { fileCache[key] }

    func cache(_ file: PreparedFile, as key: String) { fileCache.insert(file, at: key) }

    /// Makes all that responses with this file have in common when it is asked for at `path`. With another `status` than 200 it is shown
    /// in place of something else.
    func prepare(
        _ file: SiteFile, at path: String, host: String?, as status: ResponseStatus = .ok
    ) throws(StoreError) -> PreparedFile {
        let base = try prepareBase(of: file)
        guard !headers.isEmpty || path.dropFirst() != file.path || status != .ok else { return base }
        var fileHeaders = base.headers
        fileHeaders.cacheControl = cacheControl(file, at: path)
        fileHeaders.changes = headers.changes(for: RulePath.canonical(decoded: path), host: host)
        if let token = fileHeaders.changes.takeContentEncoding() {
            try applyDeclared(encoding: token, of: file, in: &fileHeaders)
        }
        let credentials = headers.credentials(for: path, path: "/" + file.path)
        let isAtOwnPath = status == .ok && index.resolve(path) == .file(file)
        // What is shown in place of a missing file must not stay when that is there.
        if isDraft || credentials != nil || !isAtOwnPath && fileHeaders.changes.allowsLongCaching {
            fileHeaders.changes.removeCachingChanges()
        }
        if !isAtOwnPath, !isDraft { fileHeaders.cacheControl = "no-cache" }
        if credentials != nil, !isDraft { fileHeaders.cacheControl = "private, no-cache" }
        return PreparedFile(base, with: fileHeaders, credentials: credentials)
    }

    /// Follows a `Content-Encoding` in `_headers` if the file really has that coding. A rule for a whole folder covers plain files,
    /// too, and browsers couldn't read those then.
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

    /// The file as its own address has it, without the site's rules.
    private func prepareBase(of file: SiteFile) throws(StoreError) -> PreparedFile {
        // No request has two slashes in front.
        let key = "//" + file.path
        if let known = fileCache[key] { return known }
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

    /// What visitors ask for is kept in memory as long as there is room.
    private func loadIntoMemory(
        _ object: ObjectID, _ size: UInt64, _ reservations: inout [MemoryReservation]
    ) throws(StoreError) -> ByteBuffer? {
        guard size <= min(maxCachedFileSize, Self.maxInlineReadSize), let reservation = memoryQuota.reserve(Int(size))
        else { return nil }
        reservations.append(reservation)
        return ByteBuffer(
            bytes: try withCorruptionReporting(object) { () throws(StoreError) in try store.read(object) })
    }

    /// So much is read at once on an event loop.
    private static let maxInlineReadSize: UInt64 = 256 << 10

    private func verifyIntegrity(_ file: SiteFile) throws(StoreError) {
        guard file.size <= Self.maxInlineVerifySize else {
            return corruptionReporter.report(file.object, isBroken: false)
        }
        try withCorruptionReporting(file.object) { () throws(StoreError) in _ = try store.read(file.object) }
    }

    /// Reads something of an object. If that fails, somebody should look at it.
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
            file.mediaType, prefixBytes: prefixBytes, isWhole: prefixBytes.count == file.size)
    }

    /// The bytes of a version from the disk.
    func open(_ source: FileVariant.Source) throws(StoreError) -> OpenFile {
        try withCorruptionReporting(source.object) { () throws(StoreError) in
            let object = try store.open(source.object)
            guard object.size == source.objectSize else { throw .objectCorrupt(source.object) }
            return OpenFile(descriptor: object.takeDescriptor())
        }
    }
}
