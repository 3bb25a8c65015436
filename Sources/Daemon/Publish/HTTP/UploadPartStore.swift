internal import Glibc
internal import LinuxPlatform
internal import Outside
internal import Releases
internal import Synchronization
internal import WebServer
internal import Wire

/// Keeps the parts of uploads until the last one arrives. The files are unlinked, so a power cut leaves nothing behind.
final class UploadPartStore: Sendable {
    /// A spooled part, or all parts joined.
    final class File: UploadInput {
        let descriptor: Int32
        let size: Int
        var isComplete: Bool { true }
        /// The import goes on without the client, because a proxy may not wait that long.
        var isAwaitingResponse: Bool { true }

        init(descriptor: Int32, size: Int) { (self.descriptor, self.size) = (descriptor, size) }

        deinit { close(descriptor) }
    }

    private struct Pending {
        let key: String
        let files: [File]
        let until: Instant
    }

    private let pending = Mutex<[Pending]>([])

    /// A further upload replaces the oldest one.
    private static let maxUploads = 4

    /// Clients retry after a 503, and so reach the right node in the end.
    static let partsMissing = UploadResponse(
        .unavailable,
        "This node doesn't have the earlier parts. Send this part again, which may reach the node that has them. "
            + "If that keeps failing, start again with part 1.", retryAfter: 1)

    /// Identifies the token and the destination, because one archive may go to two sites at once.
    static func sender(of request: UploadRequest, token name: String) -> String {
        "\(name) \(request.app ?? request.site ?? "") \(request.path)"
    }

    /// Returns the parts before this one; nil if this node lacks one.
    func files(before part: UploadPart, from sender: String) -> [File]? {
        let key = Self.key(part, sender)
        let files = pending.withLock { $0.first { $0.key == key }?.files } ?? []
        return files.count < part.number - 1 ? nil : Array(files.prefix(part.number - 1))
    }

    func removeExpired(at now: Instant) { pending.withLock { $0.removeAll { $0.until <= now } } }

    /// Frees all parts when the disk is full, so that abandoned ones don't block the next attempt or replication.
    func removeAll() { pending.withLock { $0.removeAll() } }

    /// Stores a part, and returns the whole upload if it is the last one. Blocks.
    func receive(_ part: UploadPart, from sender: String, body: any UploadInput, in store: ObjectStore, limit: Int)
        throws(UploadSession.Failure) -> File?
    {
        guard var files = files(before: part, from: sender) else { throw .rejected(Self.partsMissing, nil) }
        do throws(UploadSession.Failure) {
            files.append(try Self.spool(in: store) { Self.read(body, into: $0) })
        } catch {
            if case .rejected = error { removeAll() }
            throw error
        }
        let (key, fits) = (Self.key(part, sender), files.reduce(0) { $0 + $1.size } <= limit)
        let until = MonotonicClock.now().advanced(by: UploadService.retentionTime)
        pending.withLock { [files] all in
            all.removeAll { $0.key == key }
            guard fits, part.number < part.count else { return }
            all = all.suffix(Self.maxUploads - 1) + [Pending(key: key, files: files, until: until)]
        }
        guard fits else { throw UploadSession.refusal(.tooLarge, "The parts together are larger than `max_upload`.") }
        return part.number < part.count ? nil : try Self.join(&files, checksum: part.checksum, in: store)
    }

    private static func key(_ part: UploadPart, _ sender: String) -> String {
        "\(part.checksum) \(part.count) \(sender)"
    }

    /// Concatenates the files, and frees each as soon as it is copied.
    private static func join(_ files: inout [File], checksum: String, in store: ObjectStore)
        throws(UploadSession.Failure) -> File
    {
        var (hasher, offset) = (Outside.ContentHasher(), 0)
        let whole = try spool(in: store) { buffer in
            while let file = files.first, offset == file.size { (_, offset) = (files.removeFirst(), 0) }
            guard let file = files.first else { return 0 }
            // After a read error, the checksum differs.
            let count = max(0, pread(file.descriptor, buffer.baseAddress, buffer.count, off_t(offset)))
            hasher.update(Array(buffer[..<count]))
            offset += count
            return count
        }
        guard hasher.digest == checksum else {
            throw UploadSession.refusal(.unprocessable, "The parts don't match the checksum. Start again with part 1.")
        }
        return whole
    }

    private static func spool(in store: ObjectStore, _ read: (UnsafeMutableRawBufferPointer) -> Int?)
        throws(UploadSession.Failure) -> File
    {
        var assembler = SiteAssembler(of: "the upload", into: store, allowsLosingPages: false, while: { true })
        var size = 0
        let descriptor: Int32?
        do throws(ImportError) {
            descriptor = try assembler.spoolToTemporaryFile { buffer in
                let count = read(buffer)
                size += count ?? 0
                return count
            }
        } catch {
            throw .rejected(UploadErrorResponses.response(error), error)
        }
        guard let descriptor else { throw .stopped }
        return File(descriptor: descriptor, size: size)
    }

    /// Returns 0 at the end of a complete body, and nil if it broke off.
    private static func read(_ body: any UploadInput, into buffer: UnsafeMutableRawBufferPointer) -> Int? {
        while body.isAwaitingResponse {
            var readable = pollfd(fd: body.descriptor, events: Int16(POLLIN), revents: 0)
            guard poll(&readable, 1, 250) > 0 else { continue }
            let count = Glibc.read(body.descriptor, buffer.baseAddress, buffer.count)
            if count < 0, errno == EINTR || errno == EAGAIN { continue }
            return count > 0 || count == 0 && body.isComplete ? count : nil
        }
        return nil
    }
}
