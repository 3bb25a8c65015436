internal import ClusterState
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import WebServer
internal import Wire

/// Stores the `InheritedPaths` of a new release before it is published or served.
struct ClosedPageInheritance {
    let publisher: ClusterPublisher

    static let failureMessage =
        "Nothing was published. The site has pages that were private, and this node can't store that they stay closed. "
        + "`bramble status` says why."
    private static let timeout = Duration.seconds(20)

    private var snapshot: DaemonState.Snapshot { publisher.daemonState.snapshot }

    /// Closes the inherited paths, and blocks until that is in force on this node. Returns false on timeout.
    func apply(to manifest: Manifest, of host: HostName?) -> Bool {
        guard !snapshot.configuration.closedPaths.isEmpty else { return true }
        guard wait(until: { snapshot.node != nil }) else { return false }
        let paths = InheritedPaths.from(
            predecessors(of: host).map(\.prefix), closed: snapshot.configuration.closedPaths,
            hasProxyRules: hasProxyRules(manifest), hasFile: manifest.hasFile(inArea:))
        guard !paths.isEmpty else { return true }
        let (closed, release) = (LockedOptional<[String]>(), manifest.id.prefix)
        publisher.mailbox.post(.updateSettings { replica, _ in closed.value = replica.close(paths, in: release) })
        return wait { closed.value == snapshot.configuration.closedPaths[release] ?? [] }
    }

    /// Tells the owner which paths are closed in a release; nil if it serves nothing at any.
    func note(about manifest: Manifest, of host: HostName?) -> String? {
        let paths = (snapshot.configuration.closedPaths[manifest.id.prefix] ?? []).filter {
            manifest.hasFile(inArea: $0) || hasProxyRules(manifest)
        }
        return paths.isEmpty ? nil : ClosedRelease(id: manifest.id, host: host, paths: paths).note + "."
    }

    private func predecessors(of host: HostName?) -> [ReleaseID] {
        let snapshot = snapshot
        let live = snapshot.node?.site.currentEdition(of: host)?.release
        guard host == nil else { return [live].compactMap { $0 } }
        // Until the first publication, the main site is served from its folder and has no edition.
        let folder = snapshot.site.flatMap { ReleaseID($0.release) } ?? snapshot.node?.site.folderRelease
        return [live ?? folder, snapshot.node?.site.target?.edition.release].compactMap { $0 }
    }

    private func hasProxyRules(_ manifest: Manifest) -> Bool {
        (try? publisher.releaseManager.store.hasProxyRules(in: manifest)) ?? true
    }

    private func wait(until isDone: () -> Bool) -> Bool {
        let deadline = MonotonicClock.now().advanced(by: Self.timeout)
        while !isDone() {
            guard MonotonicClock.now() < deadline else { return false }
            usleep(10_000)
        }
        return true
    }
}

extension Manifest {
    fileprivate func hasFile(inArea path: String) -> Bool {
        let area = PrivateArea(path: path, users: [:])
        return files.contains { area.covers(path: $0.path) }
    }
}
