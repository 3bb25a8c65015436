internal import NIOCore
internal import Releases
internal import SiteRules
internal import Wire

/// A release as it is served: what is at each path, the small files, and all that was asked for lately.
final class SiteContent: Sendable {
    /// What a path is answered with.
    enum Answer {
        case file(PreparedFile)
        /// Ready for `Location`. The request's query has to be added if that is said.
        case redirect(to: String, Status, addsQuery: Bool)
        /// What another web server answers for this path.
        case fetch(WebOrigin, path: String)
        /// This status, with a page of the site if it has one for that.
        case page(PreparedFile?, Status)
        /// There is nothing, and no rule that goes before a file.
        case nothing
    }

    let release: ReleaseID
    /// Whether it is shown to those alone who have its address.
    let isDraft: Bool
    let index: SiteIndex
    let redirects: RedirectRules
    let headers: HeaderRules
    private let smallFiles: SmallFiles
    private let recentFiles = RecentFiles()
    private let allowance: MemoryAllowance
    private let largestInMemory: UInt64
    private let store: ObjectStore
    private let sentFiles: SentFiles
    private let doubts: Doubts

    /// Up to this size, a file that is not in memory is checked before it is first sent: that takes a millisecond or two. Larger ones
    /// are checked afterwards, by others.
    private static let checkedBytes: UInt64 = 64 << 10

    /// Reads the small files into memory. All objects must be in the store; see ``check(_:in:)``.
    init(
        _ manifest: Manifest, from store: ObjectStore, budget: ServedSite.MemoryBudget, doubts: Doubts,
        isDraft: Bool = false, toleratesGaps: Bool = false
    ) throws(StoreError) {
        release = manifest.id
        self.isDraft = isDraft
        index = SiteIndex(manifest)
        // Without them, pages with a password would be open: so a gap here is none to tolerate.
        redirects = RedirectRules(try store.rules("_redirects", of: manifest))
        headers = HeaderRules(try store.rules("_headers", of: manifest))
        smallFiles = try SmallFiles(of: manifest, from: store, budget: budget, doubts: toleratesGaps ? doubts : nil)
        allowance = MemoryAllowance(budget.recent)
        largestInMemory = UInt64(max(0, budget.largestFile))
        if toleratesGaps, let gap = try Self.gap(in: manifest, of: store) { doubts.tell(gap, isBroken: true) }
        self.store = store
        self.doubts = doubts
        sentFiles = SentFiles(count: manifest.files.count)
    }

    /// The same without anything in memory: for a release that few still ask for.
    private init(indexOf content: SiteContent) {
        (release, index, store) = (content.release, content.index, content.store)
        (sentFiles, doubts, isDraft) = (content.sentFiles, content.doubts, content.isDraft)
        (redirects, headers) = (content.redirects, content.headers)
        smallFiles = SmallFiles()
        (allowance, largestInMemory) = (MemoryAllowance(0), 0)
    }

    /// What is left of it when another release is served.
    var withoutMemory: SiteContent { SiteContent(indexOf: self) }

    /// Throws unless the store has each file of the release: none is served in part.
    static func check(_ manifest: Manifest, in store: ObjectStore) throws(StoreError) {
        if let gap = try gap(in: manifest, of: store) { throw .objectMissing(gap) }
    }

    private static func gap(in manifest: Manifest, of store: ObjectStore) throws(StoreError) -> ObjectID? {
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
        guard let file, HashedName.isStable(path), path.dropFirst() == file.path else { return "no-cache" }
        return "max-age=31536000, immutable"
    }

    // MARK: - Files

    /// The file that was asked for lately by this key.
    func recentFile(_ key: String) -> PreparedFile? { recentFiles[key] }

    func keep(_ file: PreparedFile, as key: String) { recentFiles.add(file, at: key) }

    /// Makes all that responses with this file have in common when it is asked for at `path`. With another `status` than 200 it is shown
    /// in place of something else.
    func prepare(
        _ file: SiteFile, at path: String, host: String?, as status: Status = .ok
    ) throws(StoreError) -> PreparedFile {
        let bytes = try base(of: file)
        guard !headers.isEmpty || path.dropFirst() != file.path || status != .ok else { return bytes }
        var fields = bytes.fields
        fields.cacheControl = cacheControl(file, at: path)
        fields.changes = headers.changes(for: RulePath.canonical(decoded: path), host: host)
        if let token = fields.changes.takeContentEncoding() { try declare(encoding: token, of: file, in: &fields) }
        let credentials = headers.credentials(for: path, path: "/" + file.path)
        let isOwn = status == .ok && index.resolve(path) == .file(file)
        // What is shown in place of a missing file must not stay when that is there.
        if isDraft || credentials != nil || !isOwn && fields.changes.isLongLived { fields.changes.keepOwnCaching() }
        if !isOwn, !isDraft { fields.cacheControl = "no-cache" }
        if credentials != nil, !isDraft { fields.cacheControl = "private, no-cache" }
        return PreparedFile(bytes, with: fields, credentials: credentials)
    }

    /// Follows a `Content-Encoding` in `_headers` if the file really has that coding. A rule for a whole folder covers plain files,
    /// too, and browsers couldn't read those then.
    private func declare(encoding token: String, of file: SiteFile, in fields: inout FileFields) throws(StoreError) {
        guard let coding = PackedVersions.Coding.allCases.first(where: { $0.token == token }) else { return }
        let beginning = try whole(file.object) { () throws(StoreError) in
            try store.beginning(of: file.object, count: CodingSniffer.window)
        }
        guard CodingSniffer.matches(coding, beginning, isWhole: beginning.count == file.size) else { return }
        (fields.declaredEncoding, fields.varies) = (token, false)
        let inner = file.path.hasSuffix(coding.sidecarEnding) ? file.path.dropLast(coding.sidecarEnding.count) : nil
        fields.contentType = inner.map { MediaTypes.type(of: String($0)) } ?? file.mediaType
    }

    /// The file as its own address has it, without the site's rules.
    private func base(of file: SiteFile) throws(StoreError) -> PreparedFile {
        // No request has two slashes in front.
        let key = "//" + file.path
        if let known = recentFiles[key] { return known }
        let packed = index.versions(of: file)
        var memory: [MemoryShare] = []
        var content = smallFiles.content(of: file)
        if content == nil { content = try load(file.object, file.size, &memory) }
        if content == nil, sentFiles.insert(file.position) { try check(file) }
        let fields = FileFields(
            contentType: try contentType(of: file, content: content),
            cacheControl: cacheControl(file, at: "/" + file.path),
            release: release.short, varies: packed != nil)
        var compressed: [FileVersion] = []
        if let packed {
            var bytes = smallFiles.versions(of: file, packed)
            if bytes == nil { bytes = try load(packed.object, packed.size, &memory) }
            compressed = try versions(of: file, packed, bytes, fields)
        }
        let prepared = PreparedFile(
            FileVersion(FileVersion.Source(file, content: content), etag: file.etag, fields: fields),
            compressed: compressed,
            fields: fields, memory: memory)
        recentFiles.add(prepared, at: key)
        return prepared
    }

    private func versions(
        of file: SiteFile, _ packed: Manifest.Entry, _ bytes: ByteBuffer?, _ fields: FileFields
    ) throws(StoreError) -> [FileVersion] {
        var beginning = bytes.map { Array($0.readableBytesView.prefix(PackedVersions.headerBytes)) } ?? []
        if beginning.isEmpty {
            beginning = try whole(packed.object) { () throws(StoreError) in
                try store.beginning(of: packed.object, count: PackedVersions.headerBytes)
            }
        }
        guard let places = PackedVersions(beginning, size: packed.size) else { return [] }
        return PackedVersions.Coding.allCases.compactMap { coding in
            switch places[coding] {
            case nil: return nil
            case .packed(let part):
                let etag = "\"" + packed.object.description.prefix(32) + "-" + coding.token + "\""
                return FileVersion(FileVersion.Source(packed, part, of: bytes), coding, etag: etag, fields: fields)
            case .sidecar:
                guard let own = index.file(at: file.path + coding.sidecarEnding) else { return nil }
                let etag = "\"" + own.object.description.prefix(32) + "-" + coding.token + "\""
                return FileVersion(
                    FileVersion.Source(own, content: smallFiles.content(of: own)), coding, etag: etag, fields: fields)
            }
        }
    }

    /// What visitors ask for is kept in memory as long as there is room.
    private func load(
        _ object: ObjectID, _ size: UInt64, _ memory: inout [MemoryShare]
    ) throws(StoreError) -> ByteBuffer? {
        guard size <= min(largestInMemory, Self.loadedBytes), let share = allowance.take(Int(size)) else { return nil }
        memory.append(share)
        return ByteBuffer(bytes: try whole(object) { () throws(StoreError) in try store.read(object) })
    }

    /// So much is read at once on an event loop.
    private static let loadedBytes: UInt64 = 256 << 10

    private func check(_ file: SiteFile) throws(StoreError) {
        guard file.size <= Self.checkedBytes else { return doubts.tell(file.object, isBroken: false) }
        try whole(file.object) { () throws(StoreError) in _ = try store.read(file.object) }
    }

    /// Reads something of an object. If that fails, somebody should look at it.
    private func whole<Value>(
        _ object: ObjectID, _ read: () throws(StoreError) -> Value
    ) throws(StoreError) -> Value {
        do throws(StoreError) { return try read() } catch {
            doubts.tell(object, isBroken: true)
            throw error
        }
    }

    private func contentType(of file: SiteFile, content: ByteBuffer?) throws(StoreError) -> String {
        guard TextEncoding.isText(file.mediaType) else { return file.mediaType }
        let beginning: [UInt8]
        if let content {
            beginning = Array(content.readableBytesView.prefix(TextEncoding.window))
        } else {
            beginning = try whole(file.object) { () throws(StoreError) in
                try store.beginning(of: file.object, count: TextEncoding.window)
            }
        }
        return TextEncoding.contentType(file.mediaType, beginning: beginning, isWhole: beginning.count == file.size)
    }

    /// The bytes of a version from the disk.
    func open(_ source: FileVersion.Source) throws(StoreError) -> OpenFile {
        try whole(source.object) { () throws(StoreError) in
            let object = try store.open(source.object)
            guard object.size == source.objectSize else { throw .objectDamaged(source.object) }
            return OpenFile(descriptor: object.takeDescriptor())
        }
    }
}
