public import HomeRecords
internal import Homes
public import Releases

/// Why a release hasn't come from another home.
public enum DownloadError: Error, Equatable, Sendable {
    /// The task was cancelled, or no home that has the release could be reached.
    case interrupted
    /// The other home can't read the release.
    case unavailable
    /// A manifest or an object doesn't match its hash.
    case damaged
    /// The release has a file with this hidden path, which no publish makes.
    case hiddenFile(String)
    /// This node's disk is full or has failed.
    case store(StoreError)
}

/// Fetches a release from the homes that have it: its manifest, and the objects that the store lacks.
public struct ReleaseDownload: Sendable {
    /// Returns the links to the homes that have the release now.
    public typealias Sources = @Sendable () -> [HomeID: ObjectChannel]

    private let release: ReleaseID
    private let base: ReleaseID?
    private let store: ObjectStore
    private let sources: Sources

    /// How long partial files are kept while no home has the release.
    public static let maxWaitForSources = Duration.seconds(3600)
    /// How long a home has for the manifest before the next one is asked too.
    private static let fallbackDelay = Duration.seconds(2)

    /// Prepares a download.
    /// - Parameter base: A similar release in the store. Only the difference of the manifests is fetched.
    public init(_ release: ReleaseID, base: ReleaseID?, store: ObjectStore, sources: @escaping Sources) {
        (self.release, self.base, self.store, self.sources) = (release, base, store, sources)
    }

    /// Fetches and saves the release. What has arrived before an error stays for the next attempt.
    /// - Parameter makeSpace: Frees some disk space, and returns whether it did. It may block.
    public func run(makeSpace: @escaping @Sendable () -> Bool = { false }) async throws(DownloadError) -> Manifest {
        let manifest = try await fetchManifest()
        let transfer = try await DownloadError.onDisk { [store] () throws(StoreError) in
            while true {
                do throws(StoreError) { return try store.startTransfer(of: manifest) } catch {
                    guard case .noSpace = error, makeSpace() else { throw error }
                }
            }
        }
        var failure: DownloadError?
        do throws(DownloadError) {
            let layout = try await DownloadError.onDisk { TransferLayout(transfer) }
            try await ObjectDownload(transfer, layout, sources: sources).run()
            try await DownloadError.onDisk { () throws(StoreError) in try transfer.complete() }
        } catch {
            failure = error
        }
        // On a full disk, free space matters more than the partial download.
        let keepsObjects = if case .store = failure { false } else { true }
        try await DownloadError.onDisk { transfer.close(keepingObjects: keepsObjects) }
        if let failure { throw failure }
        return manifest
    }

    private func fetchManifest() async throws(DownloadError) -> Manifest {
        if let stored = try await DownloadError.onDisk({ try? store.manifest(release) }) {
            return stored
        }
        let result = await withTaskGroup(of: Result<Manifest, DownloadError>.self) { group in
            for (index, source) in sources().sorted(by: { $0.key < $1.key }).enumerated() {
                group.addTask {
                    if index > 0 { try? await Task.sleep(for: Self.fallbackDelay * index) }
                    guard !Task.isCancelled else { return .failure(.interrupted) }
                    do throws(DownloadError) { return .success(try await fetchManifest(from: source.value)) } catch {
                        return .failure(error)
                    }
                }
            }
            defer { group.cancelAll() }
            var last = Result<Manifest, DownloadError>.failure(.interrupted)
            for await result in group {
                if case .success = result { return result }
                last = result
            }
            return last
        }
        let manifest = try result.get()
        if let path = try await DownloadError.onDisk({ manifest.firstHiddenPath }) { throw .hiddenFile(path) }
        return manifest
    }

    private func fetchManifest(from channel: ObjectChannel) async throws(DownloadError) -> Manifest {
        if let base, let delta = try await fetch(base: base, from: channel) {
            let manifest = try await DownloadError.onDisk {
                (try? store.manifest(base)).flatMap(ManifestDelta(bytes: delta).applied)
            }
            if let manifest, manifest.id == release { return manifest }
        }
        guard let text = try await fetch(base: nil, from: channel) else { throw .unavailable }
        guard let manifest = try await DownloadError.onDisk({ try? Manifest(decoding: text) }), manifest.id == release
        else { throw .damaged }
        return manifest
    }

    /// Fetches the manifest, or its delta from `base`; nil if the other home doesn't have it.
    private func fetch(base: ReleaseID?, from channel: ObjectChannel) async throws(DownloadError) -> [UInt8]? {
        var bytes: [UInt8] = []
        while true {
            guard let response = try? await channel.send(.manifest(release, base: base, offset: bytes.count)) else {
                throw .interrupted
            }
            guard case .data(let part, let total) = response else { return nil }
            bytes += part
            if bytes.count >= total { return bytes }
            guard part.count == ObjectMessage.manifestPartSize else { throw .damaged }
        }
    }
}

extension DownloadError {
    /// Runs blocking work, and converts its error.
    @discardableResult
    static func onDisk<Value: Sendable>(_ work: @escaping @Sendable () throws(StoreError) -> Value)
        async throws(DownloadError) -> Value
    {
        do throws(StoreError) { return try await DiskThreads.run(work) } catch { throw .store(error) }
    }
}
