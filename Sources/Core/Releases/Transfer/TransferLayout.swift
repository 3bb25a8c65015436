/// Where a transfer's missing objects are in its manifest, and which of them follow from others.
///
/// A file and its ``CompressedVariants`` have the same content. Over a slow line, only the smaller of the two is
/// fetched, and the other one is computed. Objects are named by their position in the manifest's entries.
public struct TransferLayout: Sendable {
    /// The missing objects by position.
    public private(set) var objects: [Int: ReleaseTransfer.MissingObject] = [:]
    /// For each object that another one follows from, the position of that other one.
    public private(set) var derived: [Int: Int] = [:]
    private let transfer: ReleaseTransfer
    private let variants: Range<Int>

    /// Smaller transfers fetch everything, because a failed attempt costs a round trip.
    private static let minTransferSize: UInt64 = 256 << 10
    /// Larger files have no variants.
    private static let maxFileSize: UInt64 = 16 << 20

    /// Finds the missing objects in the manifest.
    public init(_ transfer: ReleaseTransfer) {
        let entries = transfer.manifest.entries
        (self.transfer, variants) = (transfer, CompressedVariants.entryRange(in: entries))
        var positions: [ReleaseTransfer.MissingObject: Int] = [:]
        let (missing, sizes) = (Set(transfer.missing), Set(transfer.missing.map(\.size)))
        func object(at position: Int) -> ReleaseTransfer.MissingObject? {
            let line = entries.line(at: position)
            // Most entries aren't missing, and the size is faster to parse than the hash.
            guard sizes.contains(line.size) else { return nil }
            let object = ReleaseTransfer.MissingObject(id: line.object, size: line.size)
            return missing.contains(object) ? object : nil
        }
        for position in entries.indices where positions.count < missing.count {
            guard let object = object(at: position), positions[object] == nil else { continue }
            (positions[object], objects[position]) = (position, object)
        }
        // The sum fits, because the transfer has checked it against the free space.
        guard transfer.missing.reduce(0, { $0 &+ $1.size }) >= Self.minTransferSize else { return }
        var paired = Set<Int>()
        for position in variants {
            guard let packed = objects[position],
                let file = entries.position(ofPath: CompressedVariants.filePath(of: entries[position].path)),
                !variants.contains(file), let content = objects[file], content.size <= Self.maxFileSize,
                packed.size > CompressedVariants.headerBytes, paired.insert(file).inserted
            else { continue }
            if packed.size <= content.size { derived[position] = file } else { derived[file] = position }
        }
    }

    /// Whether computing the object at this position means compressing a file. That is slow, and only gives the same
    /// bytes with the same versions of the libraries.
    public func needsCompression(_ position: Int) -> Bool { variants.contains(position) }

    /// Computes the object that follows from the one at this position, which has arrived, and adds it to the transfer.
    /// Returns false if the result has another hash, so that the object has to be fetched.
    public func derive(from position: Int) throws(StoreError) -> Bool {
        guard let source = objects[position], let target = derived[position].flatMap({ objects[$0] }) else {
            return false
        }
        var input = [UInt8](repeating: 0, count: Int(source.size))
        let result = try input.withUnsafeMutableBufferPointer { buffer throws(StoreError) in
            try ObjectStore(transfer.directory).read(
                source.id, size: source.size, at: 0, into: UnsafeMutableRawBufferPointer(buffer))
        }
        guard result == .success else { return false }
        func add(_ output: [UInt8]?) throws(StoreError) -> Bool {
            guard let output, UInt64(output.count) == target.size else { return false }
            return try output.withUnsafeBufferPointer { bytes throws(StoreError) in
                try transfer.add(UnsafeRawBufferPointer(bytes), as: target.id)
            }
        }
        if variants.contains(position) { return try add(Self.content(of: input, size: Int(target.size))) }
        let isSmall = transfer.manifest.totalSize <= Precompressor.smallSiteLimits.bytes
        for effort: Compression.Effort in isSmall ? [.thorough, .quick] : [.quick, .thorough] {
            if try add(Self.variants(of: input, effort)) { return true }
        }
        return false
    }

    /// Decompresses one of the variants.
    private static func content(of packed: [UInt8], size: Int) -> [UInt8]? {
        guard let variants = CompressedVariants(packed, size: UInt64(packed.count)) else { return nil }
        for coding: CompressedVariants.Coding in [.zstd, .gzip, .brotli] {
            guard case .packed(let range) = variants[coding] else { continue }
            return Compression.decompress(
                Array(packed[Int(range.lowerBound)..<Int(range.upperBound)]), coding, limit: size)
        }
        return nil
    }

    /// Compresses a file as `CompressionJob` does for a file without sidecars.
    private static func variants(of content: [UInt8], _ effort: Compression.Effort) -> [UInt8] {
        let variants = CompressedVariants.Coding.allCases.map { coding in
            content.withUnsafeBytes {
                Compression.compress($0, coding, effort, limit: CompressionJob.maxVariantSize(content.count)) ?? []
            }
        }
        return variants.reduce(CompressedVariants(lengths: variants.map { UInt32($0.count) }).header, +)
    }
}

extension Manifest {
    /// The first path that no import makes, because one of its names is hidden; nil if there is none.
    ///
    /// A manifest from another home must have none. `bramble checkout` would write such a file, as in `.git/hooks`.
    public var firstHiddenPath: String? {
        let (dot, slash) = (UInt8(ascii: "."), UInt8(ascii: "/"))
        for position in files.indices {
            let path = files.line(at: position).path
            guard path.indices.contains(where: { path[$0] == dot && ($0 == path.startIndex || path[$0 - 1] == slash) })
            else { continue }
            let names = path.split(separator: slash).map { String(decoding: $0, as: UTF8.self) }
            if names.contains(where: { SkippedFile.Reason.isHiddenName($0) }) { return files[position].path }
        }
        return nil
    }
}
