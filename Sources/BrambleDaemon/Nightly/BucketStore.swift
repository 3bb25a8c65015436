internal import Backups
internal import Outside

/// The backups in a bucket.
///
/// S3 can't rename. So an object has its final name from the start, and counts as partial while an empty object with
/// the suffix of partial files exists next to it.
struct BucketStore: NightlyStore {
    let client: S3Client

    private static let maxObjects = 20_000

    func list() async throws -> (sizes: [String: UInt64], partial: [String]) {
        var sizes: [String: UInt64] = [:]
        for object in try await client.list(prefix: "bramble-", maxCount: Self.maxObjects) {
            sizes[object.key] = UInt64(clamping: object.size)
        }
        return classify(sizes.filter { sizes[$0.key + NightlyName.partialSuffix] == nil })
    }

    func write(_ name: String, with creator: BackupCreator) async throws -> CreatedBackup {
        try await client.put(name + NightlyName.partialSuffix, [])
        var upload = client.upload(name, headers: ["Content-Type": "application/octet-stream"])
        do {
            let created = try await creator.create { try await upload.write(Array($0)) }
            try await upload.finish()
            return created
        } catch {
            await upload.abort()
            throw error
        }
    }

    func read(_ name: String, isPartial: Bool, to sink: BackupCreator.Sink) async throws {
        var download = client.download(name)
        while let chunk = try await download.next() {
            // A sink's buffers grow with what it gets at once.
            for start in stride(from: 0, to: chunk.count, by: 1 << 16) {
                try await sink(chunk[start...].prefix(1 << 16))
            }
        }
    }

    func commit(_ name: String) async throws { try await delete(key: name + NightlyName.partialSuffix) }

    func delete(_ name: String, isPartial: Bool) async throws {
        try await delete(key: name)
        if isPartial { try await delete(key: name + NightlyName.partialSuffix) }
    }

    private func delete(key: String) async throws {
        if let failure = try await client.delete([key]).first { throw S3Error(.denied, failure.reason) }
    }
}
