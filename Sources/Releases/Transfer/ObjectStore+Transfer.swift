internal import CLinux
internal import Glibc
internal import Synchronization

extension ObjectID {
    /// The first eight bytes as a big-endian number: as good as random.
    public var prefix: UInt64 { digest.words.0 }
}

extension ObjectStore {
    init(_ directory: StoreDirectory) { self.directory = directory }

    /// Begins to bring a release into the store: finds out what of it is missing, and holds on to what is there.
    ///
    /// ``Delivery/end(keepingObjects:)`` must be called in the end. Throws ``StoreError/noSpace(path:)`` if the disk has less
    /// room than is needed, or more than `limit` bytes are.
    public func beginDelivery(of manifest: Manifest, atMost limit: UInt64 = .max) throws(StoreError) -> Delivery {
        // Under this lock nothing is removed: what is seen to be there stays.
        try directory.activation.withLock { _ throws(StoreError) in
            let missing = try missingObjects(of: manifest)
            return try directory.arrivals.withLock { arrivals throws(StoreError) in
                let begun = arrivals.unfinished
                let rest = missing.map {
                    Delivery.Item(id: $0.id, size: $0.size - min($0.size, begun[$0.id]?.count ?? 0))
                }
                if !Self.fit(rest, into: min(freeBytes ?? .max, limit)) { throw .noSpace(path: path) }
                let delivery = Delivery(manifest, missing: missing, begun: begun, directory: directory)
                for item in missing { arrivals.unfinished[item.id] = nil }
                arrivals.deliveries.append(delivery)
                return delivery
            }
        }
    }

    func missingObjects(of manifest: Manifest) throws(StoreError) -> [Delivery.Item] {
        var missing: [Delivery.Item] = []
        // The digits are copied from the text into one path: there may be a hundred thousand files, and most are here.
        var file = Array("objects/00/".utf8CString.dropLast()) + Array(repeating: 0, count: 63)
        for line in manifest.entries.indices.lazy.map(manifest.entries.line) {
            for (place, digit) in line.text.prefix(64).enumerated() {
                file[place < 2 ? 8 + place : 9 + place] = CChar(bitPattern: digit)
            }
            let size = line.size
            if try directory.size(ofFile: file) != size { missing.append(Delivery.Item(id: line.object, size: size)) }
        }
        missing.sort { $0.id == $1.id ? $0.size < $1.size : $0.id < $1.id }
        var last: Delivery.Item?
        missing.removeAll { item in
            defer { last = item }
            return item == last
        }
        return missing
    }

    private static func fit(_ items: [Delivery.Item], into free: UInt64) -> Bool {
        var room = free
        for item in items {
            // A disk gives out whole blocks, and a name for each file.
            let needed = item.size.addingReportingOverflow(2 * 4096 - 1)
            let blocks = needed.overflow ? .max : needed.partialValue / 4096 * 4096
            guard blocks <= room else { return false }
            room -= blocks
        }
        return true
    }

    /// How much room the disk has for this user's files; nil if it does not tell.
    private var freeBytes: UInt64? {
        var status = statvfs()
        guard statvfs(path, &status) == 0 else { return nil }
        return UInt64(status.f_bavail) * UInt64(status.f_frsize)
    }

    /// What came of reading a part of an object.
    public enum Reading: Sendable {
        /// The part was read.
        case read
        /// It is not here, but it is being brought.
        case expected
        /// It is not here.
        case absent
    }

    /// Reads a part of an object that is in the store or has just come: as many bytes as the buffer has room for.
    ///
    /// The bytes are not checked against the object's name. An object of another size is damaged, and as good as absent.
    public func read(
        _ id: ObjectID, size: UInt64, at offset: UInt64, into buffer: UnsafeMutableRawBufferPointer
    ) throws(StoreError) -> Reading {
        var (name, isExpected, isStored) = (Self.file(of: id), false, false)
        let end = offset.addingReportingOverflow(UInt64(buffer.count))
        guard !end.overflow, end.partialValue <= size else { return .absent }
        for delivery in directory.arrivals.withLock({ $0.deliveries }) {
            switch delivery.standing(of: id, offset..<end.partialValue) {
            case .unknown: break
            case .stored: isStored = true
            case .expected: isExpected = true
            case .temporary(let temporary): name = temporary
            }
        }
        // No look at the disk for what is known to be on its way: it is asked for again and again.
        if isExpected, !isStored, name.hasPrefix("objects/") { return .expected }
        // A temporary file that is gone has just been put in its place.
        if name.hasPrefix("tmp/"), let file = try directory.open(name) {
            return try read(file, at: offset, into: buffer) ? .read : .absent
        }
        guard let file = try directory.open(Self.file(of: id)), case .success(let status) = file.status(),
            UInt64(status.st_size) == size
        else { return .absent }
        return try read(file, at: offset, into: buffer) ? .read : .absent
    }

    private func read(
        _ file: borrowing OwnedFile, at offset: UInt64, into buffer: UnsafeMutableRawBufferPointer
    ) throws(StoreError) -> Bool {
        var filled = 0
        while filled < buffer.count {
            let rest = UnsafeMutableRawBufferPointer(rebasing: buffer[filled...])
            let place = off_t(offset) + off_t(filled)
            switch uninterrupted({ pread(file.number, rest.baseAddress, rest.count, place) }) {
            case .success(0): return false
            case .success(let count): filled += count
            case .failure(let code): throw directory.error("read", "objects", code)
            }
        }
        return true
    }
}
