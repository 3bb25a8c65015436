internal import FeatureKit
internal import HomeLink
internal import HomeRecords
internal import LinuxPlatform
internal import Publishing
internal import Releases
internal import Settings
internal import Synchronization
internal import Wire

/// Runs the downloads of the releases that this home wants from the others. Each release is fetched once, from all
/// homes that have it.
final class SyncDownloads: Sendable {
    /// A release that this home wants.
    struct Request: Sendable {
        /// The site's current release in this home.
        let base: ReleaseID?
        var sources: [HomeID: ObjectChannel] = [:]
        /// The release, if it is an earlier one. Nothing is evicted for it.
        var earlier: PublishedRelease?
    }

    private struct Download {
        var sources: [HomeID: ObjectChannel]
        /// The homes that have last offered the release.
        var homes: Set<HomeID>
        var task: Task<Void, Never>?
        var result: Result<Manifest, DownloadError>?
        var isCancelled = false
        /// Whether the download belongs in `RunningDownloads`.
        var isRecorded = false
    }

    private let downloads = Mutex([ReleaseID: Download]())
    /// The downloads of the previous worker that this one hasn't resumed yet, each with the time to give it up.
    private let inherited = Mutex([ReleaseID: Instant]())
    private let context: any FeatureContext
    private let onChange: @Sendable () -> Void

    /// Per home, so that a slow one doesn't use up the others' share. Two let a small change pass a large one.
    private static let maxDownloadsPerHome = 2
    /// A shorter download isn't recorded, which saves every node two writes.
    private static let recordDelay = Duration.seconds(1)

    /// - Parameter onChange: Called when a download has ended, or `record` has changed.
    init(_ context: any FeatureContext, onChange: @escaping @Sendable () -> Void) {
        (self.context, self.onChange) = (context, onChange)
    }

    /// The downloads that the other nodes should copy; nil if there are none.
    var record: RunningDownloads? {
        let running = downloads.withLock { $0.filter { $0.value.isRecorded && $0.value.result == nil }.keys }
        let releases = Set(running).union(inherited.withLock { $0.keys })
        return releases.isEmpty ? nil : RunningDownloads(releases)
    }

    /// Whether a download of the previous worker waits for a link.
    var hasInherited: Bool { inherited.withLock { !$0.isEmpty } }

    /// Takes over the record of the previous worker.
    func inherit(_ record: RunningDownloads?) {
        let deadline = MonotonicClock.now().advanced(by: ReleaseDownload.maxWaitForSources)
        inherited.withLock { for release in record?.releases ?? [] { $0[release] = deadline } }
    }

    /// Returns the results of the downloads that have ended, and forgets them.
    func takeResults() -> [ReleaseID: Result<Manifest, DownloadError>] {
        downloads.withLock { downloads in
            defer { downloads = downloads.filter { $0.value.result == nil } }
            return downloads.compactMapValues { $0.isCancelled ? nil : $0.result }
        }
    }

    /// Starts the wanted downloads, and cancels those that aren't wanted any more.
    /// - Parameter connected: The homes whose state is known. A download from any other home waits for it to come back.
    func update(_ wanted: [(release: ReleaseID, request: Request)], connected: Set<HomeID>) {
        let (now, wantedIDs) = (MonotonicClock.now(), Set(wanted.map(\.release)))
        inherited.withLock { $0 = $0.filter { now < $0.value && (connected.isEmpty || wantedIDs.contains($0.key)) } }
        let obsolete = downloads.withLock { downloads in
            var obsolete: [Task<Void, Never>?] = []
            for (release, download) in downloads where !wantedIDs.contains(release) {
                downloads[release]?.sources = [:]
                guard !download.homes.isDisjoint(with: connected) else { continue }
                downloads[release]?.isCancelled = true
                obsolete.append(download.task)
            }
            for (release, request) in wanted {
                let homes = Set(request.sources.keys)
                if downloads[release] != nil {
                    downloads[release]?.sources = request.sources
                    downloads[release]?.homes = homes
                } else if homes.contains(where: { home in
                    downloads.values.count { $0.sources[home] != nil } < Self.maxDownloadsPerHome
                }) {
                    let isInherited = inherited.withLock { $0.removeValue(forKey: release) != nil }
                    let task = Task { [obsolete] in
                        // This download continues with the files of the cancelled ones.
                        for task in obsolete { await task?.value }
                        if isInherited { await DownloadCopier(context: context).catchUp(with: release) }
                        await run(release, base: request.base, earlier: request.earlier)
                    }
                    downloads[release] = Download(
                        sources: request.sources, homes: homes, task: task, isRecorded: isInherited)
                }
            }
            return obsolete
        }
        for task in obsolete { task?.cancel() }
    }

    /// Cancels all downloads, and waits for them.
    func stop() async {
        let tasks = downloads.withLock { $0.values.compactMap(\.task) }
        for task in tasks { task.cancel() }
        for task in tasks { await task.value }
    }

    private func run(_ release: ReleaseID, base: ReleaseID?, earlier: PublishedRelease?) async {
        let download = ReleaseDownload(release, base: base, store: context.sites.store) { [self] in
            downloads.withLock { $0[release]?.sources ?? [:] }
        }
        async let _ = recordAfterDelay(release)
        let result: Result<Manifest, DownloadError>
        do throws(DownloadError) {
            if let earlier, await !hasRoom(for: earlier) { throw .interrupted }
            result = .success(
                try await download.run { [context] in earlier == nil && context.releases.evictOldestRelease() })
            context.releases.pin(release)
        } catch {
            result = .failure(error)
        }
        downloads.withLock { $0[release]?.result = result }
        onChange()
    }

    private func hasRoom(for release: PublishedRelease) async -> Bool {
        (try? await DiskThreads.run { [context] in context.releases.hasRoom(for: release) }) == true
    }

    private func recordAfterDelay(_ release: ReleaseID) async {
        guard await sleepUnlessCancelled(Self.recordDelay) else { return }
        downloads.withLock { $0[release]?.isRecorded = true }
        onChange()
    }
}

extension DownloadError {
    /// What went wrong and what to do, in full sentences.
    var reason: String {
        switch self {
        case .interrupted: "The link broke during the copy."
        case .unavailable: "That home can't read its files. Look at `bramble status` there."
        case .damaged: "A file arrived damaged. Look at `bramble status` there, and publish again."
        case .hiddenFile(let path):
            "It has the hidden file \(TerminalText.escape(String(path.prefix(80)))), which Bramble never publishes."
        case .store(.noSpace):
            "There isn't enough space on the disk. This home keeps serving what it has. Free some space."
        case .store(let error): "On the node that has the link, \(error)"
        }
    }
}
