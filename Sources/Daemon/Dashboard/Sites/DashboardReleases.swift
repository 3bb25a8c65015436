internal import Archives
internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Releases
internal import Synchronization
internal import Wire

/// The dashboard's access to the object store. Whatever reads the disk runs on a thread of its own.
final class DashboardReleases: ReleaseStore {
    private let uploads: DashboardUploads
    private let comparisons: ReleaseComparisonHandler
    private let logger: Logger
    private let threadCount = Mutex(0)

    /// The limit on concurrent comparisons and downloads, each of which holds up to two manifests. Others wait.
    private static let maxThreads = 2
    private static let queueInterval = Duration.milliseconds(100)
    private static let busy = APIError.unavailable("This node is busy. Try again.")

    init(uploads: UploadService, comparisons: ReleaseComparisonHandler, daemonState: DaemonState, logger: Logger) {
        self.uploads = DashboardUploads(service: uploads, daemonState: daemonState, logger: logger)
        (self.comparisons, self.logger) = (comparisons, logger)
    }

    func receive(_ upload: Upload, body: Upload.BodyReader) async throws -> Upload.Result {
        try await uploads.receive(upload, body: body)
    }

    func changes(_ request: ComparisonRequest, page: ReleaseChanges.Page) async throws -> ReleaseChanges {
        try await runBlocking {
            let selection = try self.select(request)
            return ReleaseChanges(from: selection.before?.manifest, to: selection.new.manifest, page: page)
        }
    }

    func find(_ release: String, of site: HostName?) async throws -> ReleaseID {
        // Without a folder, the request would also need an earlier release.
        let request = ComparisonRequest(new: release, folder: "", site: site)
        return try await runBlocking { try self.select(request).new.manifest.id }
    }

    func zip(_ release: ReleaseID, to write: ([UInt8]) async throws -> Void) async throws {
        let pipe = try ThreadPipe()
        defer { pipe.cancel() }
        let thread = try await startThread { [store = uploads.service.store] in
            defer { pipe.closeThreadEnd() }
            let zip = try ZipWriter()
            for file in try store.manifest(release).files {
                let object = try store.open(file.object)
                guard object.size == file.size else { throw StoreError.objectCorrupt(file.object) }
                try zip.addFile(file.path, from: object.descriptor, flushingTo: pipe.descriptor)
            }
            try zip.finish()
            try zip.flush(to: pipe.descriptor)
        }
        while let bytes = try await pipe.receive() { try await write(bytes) }
        if case .failure(let error) = await thread.value() {
            logger.warning("the download of release \(release.short) broke off: \(error)")
            throw error
        }
    }

    private func select(_ request: ComparisonRequest) throws(APIError) -> ReleaseComparisonHandler.Selection {
        do throws(Refusal) {
            return try comparisons.selectReleases(request, isSiteFolder: false)
        } catch {
            throw .notFound(error.description)
        }
    }

    private func runBlocking<Value: Sendable>(_ work: () throws -> Value) async throws -> Value {
        while !takeSlot() { try await Task.sleep(for: Self.queueInterval) }
        defer { releaseSlot() }
        let result = try? await BlockingThread.run(name: "bramble-release", keepsCapabilities: true) {
            Result { try work() }
        }
        guard let result else { throw Self.busy }
        return try result.get()
    }

    /// Starts work that runs while the caller goes on, and that the caller need not wait for.
    private func startThread<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws
        -> NamedThread<Result<Value, any Error>>
    {
        while !takeSlot() { try await Task.sleep(for: Self.queueInterval) }
        do {
            return try NamedThread(name: "bramble-release") {
                defer { self.releaseSlot() }
                return Result { try work() }
            }
        } catch {
            releaseSlot()
            throw Self.busy
        }
    }

    private func takeSlot() -> Bool {
        threadCount.withLock { count in
            guard count < Self.maxThreads else { return false }
            count += 1
            return true
        }
    }

    private func releaseSlot() { threadCount.withLock { $0 -= 1 } }
}
