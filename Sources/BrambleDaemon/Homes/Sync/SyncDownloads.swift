internal import HomeLink
internal import Homes
internal import Releases
internal import Settings
internal import Synchronization

/// Runs the downloads of the releases that this home wants from the others. Each release is fetched once, from all
/// homes that have it.
final class SyncDownloads: Sendable {
    /// A release that this home wants.
    struct Request: Sendable {
        /// The site's current release in this home.
        let base: ReleaseID?
        var sources: [HomeID: ObjectChannel] = [:]
    }

    private struct Download {
        var sources: [HomeID: ObjectChannel]
        /// The homes that have last offered the release.
        var homes: Set<HomeID>
        var task: Task<Void, Never>?
        var result: Result<Manifest, DownloadError>?
        var isCancelled = false
    }

    private let downloads = Mutex([ReleaseID: Download]())
    private let releaseManager: ReleaseManager
    private let onFinished: @Sendable () -> Void

    /// Per home, so that a slow one doesn't use up the others' share. Two let a small change pass a large one.
    private static let maxDownloadsPerHome = 2

    init(_ releaseManager: ReleaseManager, onFinished: @escaping @Sendable () -> Void) {
        (self.releaseManager, self.onFinished) = (releaseManager, onFinished)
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
        let obsolete = downloads.withLock { downloads in
            var obsolete: [Task<Void, Never>?] = []
            for (release, download) in downloads where !wanted.contains(where: { $0.release == release }) {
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
                    downloads[release] = Download(
                        sources: request.sources, homes: homes,
                        task: start(release, base: request.base, after: obsolete))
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

    /// - Parameter cancelled: The downloads to wait for, because this one continues with their files.
    private func start(_ release: ReleaseID, base: ReleaseID?, after cancelled: [Task<Void, Never>?]) -> Task<
        Void, Never
    > {
        let download = ReleaseDownload(release, base: base, store: releaseManager.store) { [self] in
            downloads.withLock { $0[release]?.sources ?? [:] }
        }
        return Task { [self] in
            for task in cancelled { await task?.value }
            let result: Result<Manifest, DownloadError>
            do throws(DownloadError) {
                result = .success(try await download.run { [releaseManager] in releaseManager.evictOldestRelease() })
                releaseManager.pin(release)
            } catch {
                result = .failure(error)
            }
            downloads.withLock { $0[release]?.result = result }
            onFinished()
        }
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
