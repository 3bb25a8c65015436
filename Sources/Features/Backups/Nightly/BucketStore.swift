internal import Backups
internal import Outside

/// The backups in a bucket.
///
/// S3 can't rename. So an object has its final name from the start, and counts as partial while an empty object with
/// the suffix of partial files exists next to it.
///
/// Where markers can't be deleted, a pending marker takes its place, and a verified marker cancels that. Older nodes
/// ignore both, whereas they would delete a good backup that has kept a partial marker.
struct BucketStore: NightlyStore {
    let client: S3Client

    private static let maxObjects = 20_000
    private static let pendingSuffix = ".pending"
    private static let verifiedSuffix = ".verified"
    /// The suffixes of all objects of one backup.
    private static let suffixes = ["", NightlyName.partialSuffix, pendingSuffix, verifiedSuffix]

    func list() async throws -> (sizes: [String: UInt64], partial: [String]) {
        var sizes: [String: UInt64] = [:]
        for object in try await client.list(prefix: "bramble-", maxCount: Self.maxObjects) {
            sizes[object.key.replacing(Self.pendingSuffix, with: NightlyName.partialSuffix)] = UInt64(
                clamping: object.size)
        }
        for name in Array(sizes.keys) where sizes[name + Self.verifiedSuffix] != nil {
            sizes[name + NightlyName.partialSuffix] = nil
        }
        return classify(sizes.filter { sizes[$0.key + NightlyName.partialSuffix] == nil })
    }

    func write(_ name: String, with creator: BackupCreator) async throws -> CreatedBackup {
        let pending = name + Self.pendingSuffix
        var headers = try await putMarker(pending)
        do { _ = try await client.head(pending) } catch {
            guard error.kind == .denied else { throw error }
            throw BackupError.failed(
                "The provider doesn't let Bramble read from the bucket, so a backup can't be verified. Allow the access "
                    + "key to read, and check the account's download cap.")
        }
        if try await client.delete([pending]).isEmpty {
            try await client.put(name + NightlyName.partialSuffix, [], headers: headers)
        }
        headers["Content-Type"] = "application/octet-stream"
        var upload = client.upload(name, headers: headers)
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

    func commit(_ name: String) async throws {
        guard try await keys(of: name).contains(name + Self.pendingSuffix) else {
            return try await delete(key: name + NightlyName.partialSuffix)
        }
        _ = try await putMarker(name + Self.verifiedSuffix)
    }

    func delete(_ name: String, isPartial: Bool) async throws {
        guard isPartial else { return try await delete(key: name) }
        let (keys, leftovers) = (try await self.keys(of: name), client.leftovers)
        // MinIO lists uploads only by their whole key. What stays is reported by `freeSpace`.
        try? await leftovers.delete(leftovers.uploads(prefix: name).filter { $0.key == name })
        for key in keys { try await delete(key: key) }
        // One that was verified meanwhile, or deleted by somebody else, stays recoverable until it expires.
        guard keys.count > 1, keys.contains(name), !keys.contains(name + Self.verifiedSuffix) else { return }
        try? await leftovers.delete(leftovers.deletedObjects(prefix: name)[name] ?? [])
    }

    func freeSpace(of series: String, expired: ([NightlyName]) -> [NightlyName]) async -> UnfreedSpace? {
        let (prefix, leftovers) = ("bramble-\(series)-", client.leftovers)
        var (refusals, unfinished) = ([S3Error](), UnfreedSpace?.none)
        for upload in await leftovers.uploads(prefix: prefix) where NightlyName(upload.key) != nil {
            do { try await leftovers.delete([upload]) } catch {
                unfinished = .failed(
                    "An unfinished upload takes up space. Allow the access key s3:AbortMultipartUpload. "
                        + "It can't be deleted, because \(error).")
            }
        }
        do throws(S3Error) {
            let deleted = try await leftovers.deletedObjects(prefix: prefix)
            let backups = Set(expired(deleted.keys.compactMap { NightlyName($0) }).map(\.description))
            for (key, versions) in deleted where backups.contains(key) || Self.isMarker(key) {
                do throws(S3Error) { try await leftovers.delete(versions) } catch {
                    guard error.kind != .unavailable else { throw error }
                    if backups.contains(key) { refusals.append(error) }
                }
            }
        } catch {
            return await explain(error, prefix: prefix) ?? unfinished
        }
        guard unfinished == nil, !refusals.isEmpty else { return unfinished }
        // Not every provider names the lock as the reason.
        guard let refusal = refusals.first(where: { !$0.isLocked }), await !leftovers.hasRetention() else {
            return .locked
        }
        return await explain(refusal, prefix: prefix)
    }

    private func explain(_ error: S3Error, prefix: String) async -> UnfreedSpace? {
        if await client.leftovers.versionsExpire(prefix: prefix) { return nil }
        return .failed(
            "Deleted backups still take up space, because the bucket keeps old versions. Allow the access key "
                + "s3:ListBucketVersions and s3:DeleteObjectVersion. Or add a lifecycle rule that deletes all old versions, "
                + "and allow s3:GetLifecycleConfiguration. Bramble can't delete them, because \(error).")
    }

    /// The objects that a backup has now, in the order in which they can be deleted.
    private func keys(of name: String) async throws(S3Error) -> [String] {
        let listed = try await client.list(prefix: name, maxCount: Self.maxObjects).map(\.key)
        return Self.suffixes.map { name + $0 }.filter { listed.contains($0) }
    }

    private static func isMarker(_ key: String) -> Bool {
        suffixes.dropFirst().contains { key.hasSuffix($0) && NightlyName(String(key.dropLast($0.count))) != nil }
    }

    /// Writes an empty object, and returns the headers without which the bucket's policy refuses a write.
    private func putMarker(_ key: String) async throws(S3Error) -> [String: String] {
        do {
            try await client.put(key, [])
            return [:]
        } catch {
            for method in ["AES256", "aws:kms"] where error.kind == .denied {
                let headers = ["x-amz-server-side-encryption": method]
                if (try? await client.put(key, [], headers: headers)) != nil { return headers }
            }
            throw error
        }
    }

    private func delete(key: String) async throws {
        if let failure = try await client.delete([key]).first { throw S3Error(.denied, failure.reason) }
    }
}
