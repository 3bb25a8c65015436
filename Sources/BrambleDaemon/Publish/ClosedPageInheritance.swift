internal import ClusterState
internal import Glibc
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import WebServer
internal import Wire

/// Passes the closed paths of a live release on to an edit of it that still has one of their files, changed or not.
struct ClosedPageInheritance {
    let publisher: ClusterPublisher

    static let failureMessage =
        "Nothing was published. The site has pages that were private, and this node can't store that they stay closed. "
        + "`bramble status` says why."
    private static let timeout = Duration.seconds(20)

    private var snapshot: DaemonState.Snapshot { publisher.daemonState.snapshot }

    /// Closes the inherited paths, and blocks until that is in force on this node. Returns false on timeout.
    func apply(to manifest: Manifest, of host: HostName?) -> Bool {
        let (paths, release) = (inheritedPaths(of: manifest, host: host), manifest.id.prefix)
        guard !paths.isEmpty else { return true }
        let closed = LockedOptional<[String]>()
        publisher.mailbox.post(.updateSettings { replica, _ in closed.value = replica.close(paths, in: release) })
        let deadline = MonotonicClock.now().advanced(by: Self.timeout)
        while closed.value != snapshot.configuration.closedPaths[release] ?? [] {
            guard MonotonicClock.now() < deadline else { return false }
            usleep(10_000)
        }
        return true
    }

    /// Tells the owner which paths are closed in a release; nil if it has no file at any.
    func note(about manifest: Manifest, of host: HostName?) -> String? {
        let paths = (snapshot.configuration.closedPaths[manifest.id.prefix] ?? []).filter { path in
            let area = PrivateArea(path: path, users: [:])
            return manifest.files.contains { area.covers(path: $0.path) }
        }
        return paths.isEmpty ? nil : ClosedRelease(id: manifest.id, host: host, paths: paths).note + "."
    }

    private func inheritedPaths(of manifest: Manifest, host: HostName?) -> [String] {
        guard let live = snapshot.node?.site.currentEdition(of: host)?.release,
            let paths = snapshot.configuration.closedPaths[live.prefix]
        else { return [] }
        // Without the live manifest, any file may be one of the closed ones.
        let old = try? publisher.releaseManager.store.manifest(live)
        if let old, !manifest.files.contains(where: { old.files[$0.path]?.object == $0.object }) { return [] }
        return paths.filter { path in
            let area = PrivateArea(path: path, users: [:])
            return manifest.files.contains {
                area.covers(path: $0.path) && (old == nil || old?.files[$0.path] != nil)
            }
        }
    }
}
