internal import CLinux
internal import Glibc
internal import Synchronization
internal import SystemPackage

extension ObjectID {
    /// The first eight bytes as a big-endian integer, which is uniformly distributed.
    public var prefix: UInt64 { digest.words.0 }
}

extension ObjectStore {
    init(_ directory: StoreDirectory) { self.directory = directory }

    /// Starts an inbound transfer: determines the release's missing objects and protects the existing ones from
    /// removal.
    ///
    /// The caller must call ``ReleaseTransfer/close(keepingObjects:)``. Throws ``StoreError/noSpace(path:)`` if the
    /// missing objects need more than the free disk space or more than `limit` bytes.
    public func startTransfer(of manifest: Manifest, maxBytes limit: UInt64 = .max) throws(StoreError)
        -> ReleaseTransfer
    {
        // This lock blocks garbage collection, so objects found here stay in the store.
        try directory.activationLock.withLock { _ throws(StoreError) in
            let missing = try missingObjects(of: manifest)
            return try directory.transfers.withLock { transfers throws(StoreError) in
                let resumable = transfers.partialObjects
                let remaining = missing.map {
                    ReleaseTransfer.MissingObject(
                        id: $0.id, size: $0.size - min($0.size, resumable[$0.id]?.receivedBytes ?? 0))
                }
                if !Self.canFit(remaining, into: min(freeBytes ?? .max, limit)) { throw .noSpace(path: path) }
                let transfer = ReleaseTransfer(
                    manifest, missing: missing, partialObjects: resumable, directory: directory)
                for item in missing { transfers.partialObjects[item.id] = nil }
                transfers.active.append(transfer)
                return transfer
            }
        }
    }

    /// Returns the manifest of a release that an open transfer is receiving; nil if there is no such transfer.
    public func incomingManifest(_ id: ReleaseID) -> Manifest? {
        directory.transfers.withLock { $0.active.first { $0.manifest.id == id }?.manifest }
    }

    /// Returns the manifest's objects that are absent or have the wrong size, deduplicated and sorted by ID.
    func missingObjects(of manifest: Manifest) throws(StoreError) -> [ReleaseTransfer.MissingObject] {
        var missing: [ReleaseTransfer.MissingObject] = []
        // Reuse one path buffer and copy the hex digits into it: there may be 100,000 files, and most are already
        // stored.
        var file = Array("objects/00/".utf8CString.dropLast()) + Array(repeating: 0, count: 63)
        for line in manifest.entries.indices.lazy.map(manifest.entries.line) {
            for (index, digit) in line.text.prefix(64).enumerated() {
                file[index < 2 ? 8 + index : 9 + index] = CChar(bitPattern: digit)
            }
            let size = line.size
            if try directory.size(ofFile: file) != size {
                missing.append(ReleaseTransfer.MissingObject(id: line.object, size: size))
            }
        }
        missing.sort { $0.id == $1.id ? $0.size < $1.size : $0.id < $1.id }
        var last: ReleaseTransfer.MissingObject?
        missing.removeAll { item in
            defer { last = item }
            return item == last
        }
        return missing
    }

    private static func canFit(_ items: [ReleaseTransfer.MissingObject], into free: UInt64) -> Bool {
        var remaining = free
        for item in items {
            // Round up to whole blocks, plus one block for the file's directory entry.
            let needed = item.size.addingReportingOverflow(2 * 4096 - 1)
            let blocks = needed.overflow ? .max : needed.partialValue / 4096 * 4096
            guard blocks <= remaining else { return false }
            remaining -= blocks
        }
        return true
    }

    /// The disk space available to this user; nil if `statvfs` fails.
    private var freeBytes: UInt64? {
        var status = statvfs()
        guard statvfs(path, &status) == 0 else { return nil }
        return UInt64(status.f_bavail) * UInt64(status.f_frsize)
    }

    /// The result of reading a byte range of an object.
    public enum ReadResult: Sendable {
        /// The range was read into the buffer.
        case success
        /// The range has not arrived yet, but a transfer is fetching it.
        case pending
        /// The range is neither stored nor being fetched.
        case missing
    }

    /// Fills `buffer` with a byte range of an object that is stored or has just been received.
    ///
    /// The bytes are not verified against the hash. An object whose size differs from `size` is corrupt and reported as
    /// missing. `wasPending` saves a poll the disk access while a transfer still waits for the range.
    public func read(
        _ id: ObjectID, size: UInt64, at offset: UInt64, into buffer: UnsafeMutableRawBufferPointer,
        wasPending: Bool = false
    ) throws(StoreError) -> ReadResult {
        var (name, isPending, isStored) = (Self.relativePath(of: id), false, false)
        let end = offset.addingReportingOverflow(UInt64(buffer.count))
        guard !end.overflow, end.partialValue <= size else { return .missing }
        for transfer in directory.transfers.withLock({ $0.active }) {
            switch transfer.status(of: id, offset..<end.partialValue) {
            case .notIncluded: break
            case .stored: isStored = true
            case .pending: isPending = true
            case .temporaryFile(let temporary): name = temporary
            }
        }
        // An import or an earlier transfer may have stored an object that an open transfer still waits for.
        let isAwaited = isPending && !isStored && name.hasPrefix("objects/")
        if isAwaited, wasPending { return .pending }
        // If the temporary file is gone, it has just been renamed into the store.
        if name.hasPrefix("tmp/"), let file = try directory.open(name) {
            return try read(file, at: offset, into: buffer) ? .success : .missing
        }
        guard let file = try directory.open(Self.relativePath(of: id)), let status = try? file.status(),
            UInt64(status.size) == size
        else { return isAwaited ? .pending : .missing }
        return try read(file, at: offset, into: buffer) ? .success : .missing
    }

    /// Fills `buffer` from `offset`. Returns false if the file ends first.
    private func read(
        _ file: borrowing OwnedFile, at offset: UInt64, into buffer: UnsafeMutableRawBufferPointer
    ) throws(StoreError) -> Bool {
        try directory.withStoreError("read", "objects") {
            try FileDescriptor(rawValue: file.fd).fill(buffer, from: offset) == buffer.count
        }
    }
}
