/// The work of making one file's ``CompressedVariants``. It only reads from the store, so jobs can run in parallel.
struct CompressionJob: Hashable, Sendable {
    let file: StoredFile
    /// The site's own precompressed files. Each is used if it decompresses to the file's content.
    let sidecars: [CompressedVariants.Coding: StoredFile]

    /// The number of leading bytes that are compressed to test whether a file is compressible.
    private static let sampleSize = 16 << 10

    init(_ file: Manifest.Entry, sidecars: [CompressedVariants.Coding: StoredFile]) {
        (self.file, self.sidecars) = (StoredFile(object: file.object, size: file.size), sidecars)
    }

    /// Returns the variants object; nil if the file has no useful variant.
    func run(in store: ObjectStore, _ effort: Compression.Effort) throws(StoreError) -> (ObjectID, [UInt8])? {
        // Test a sample first, to avoid reading a large incompressible file.
        let shouldCompress = try store.readPrefix(of: file.object, count: Self.sampleSize).withUnsafeBytes {
            Compression.compress($0, .zstd, .quick, limit: Self.maxVariantSize($0.count)) != nil
        }
        guard shouldCompress || !sidecars.isEmpty else { return nil }
        let content = try store.read(file.object)
        var (lengths, packed): ([UInt32], [UInt8]) = ([], [])
        for coding in CompressedVariants.Coding.allCases {
            if try hasValidSidecar(coding, for: content, in: store) {
                lengths.append(CompressedVariants.sidecarMarker)
                continue
            }
            let variant = content.withUnsafeBytes {
                shouldCompress ? Compression.compress($0, coding, effort, limit: Self.maxVariantSize($0.count)) : nil
            }
            lengths.append(UInt32(variant?.count ?? 0))
            packed += variant ?? []
        }
        guard lengths.contains(where: { $0 > 0 }) else { return nil }
        let object = CompressedVariants(lengths: lengths).header + packed
        return (ObjectID(hashing: object), object)
    }

    private func hasValidSidecar(
        _ coding: CompressedVariants.Coding, for content: [UInt8], in store: ObjectStore
    ) throws(StoreError) -> Bool {
        guard let sidecar = sidecars[coding], sidecar.size < UInt64(content.count) else { return false }
        let compressed = try store.read(sidecar.object)
        return content.withUnsafeBytes { Compression.verify(compressed, coding, decompressesTo: $0) }
    }

    /// A variant must save at least 10%.
    static func maxVariantSize(_ fileSize: Int) -> Int { fileSize - fileSize / 10 }
}
