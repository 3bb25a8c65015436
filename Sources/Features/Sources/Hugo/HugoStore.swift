internal import ControlAPI
internal import Deploying
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import NodeCore
internal import Outside
internal import Publishing
internal import Releases
internal import Settings

/// The cluster's versions of Hugo. Each is the release of a pseudo host, with Hugo's own archive for each processor.
///
/// Only the build sandbox unpacks an archive.
struct HugoStore {
    let context: any FeatureContext

    /// The variable is for tests.
    private static let releases = getenv("BRAMBLE_HUGO_RELEASES").map { String(cString: $0) } ?? HugoVersion.releases
    private static let chunkSize = 256 << 10

    /// Asks the server for its latest version, which it names in a redirect.
    static func latestVersion() async -> HugoVersion {
        let response = try? await OutsideHTTPClient().send(OutsideHTTPRequest(url: "\(releases)/latest"))
        return response?.headers["location"]?.split(separator: "/").last.flatMap { HugoVersion($0) } ?? .recent
    }

    /// Returns the path of the archive for this node. If the node lacks it, it is downloaded and given to all nodes.
    func archive(of version: HugoVersion) async throws(SourceFailure) -> String {
        if let path = await storedArchive(of: version) { return path }
        let problem = await DownloadProcess.run(
            ["source", "hugo"], for: "\(version)", from: "\(Self.releases)/download/v\(version)",
            controlSocket: context.node.view.configuration.node.controlSocket)
        guard let path = await storedArchive(of: version) else {
            let reason = RemoteText.sanitized(problem ?? "It hasn't reached this node.")
            throw SourceFailure(.refused, "Hugo \(version) is missing: \(reason)")
        }
        await removeUnused(keeping: version)
        return path
    }

    /// Returns a part of the archive for a push, whose user can't read the store. It is empty at the end.
    func chunk(of version: HugoVersion, at offset: Int) async throws(SourceFailure) -> [UInt8] {
        let path = try await archive(of: version)
        let chunk = try? await BlockingThread.run(name: "bramble-source", keepsCapabilities: true) { () -> [UInt8]? in
            let file = open(path, O_RDONLY | O_CLOEXEC)
            defer { close(file) }
            var bytes = [UInt8](repeating: 0, count: Self.chunkSize)
            let count = pread(file, &bytes, Self.chunkSize, offset)
            return count < 0 ? nil : Array(bytes.prefix(count))
        }
        guard let chunk else { throw SourceFailure(.transient, "This node can't read Hugo from its card.") }
        return chunk
    }

    private func storedArchive(of version: HugoVersion) async -> String? {
        guard let host = AppSite.host(ofHugo: "\(version)"),
            let release = context.node.view.node?.site.releases(of: host).first?.edition.release
        else { return nil }
        let store = context.sites.store
        return try? await BlockingThread.run(name: "bramble-source", keepsCapabilities: true) { () -> String? in
            guard let file = try store.manifest(release).files[Processor.current.archiveName],
                try store.contains(file.object)
            else { return nil }
            return store.filePath(of: file.object)
        }
    }

    private func removeUnused(keeping version: HugoVersion) async {
        let view = context.node.view
        let used =
            view.configuration.sources.map(\.hugoVersion) + [view.configuration.git.hugoVersion, "\(version)"]
        for host in view.node?.site.hosts.compactMap(\.site) ?? [] {
            guard let other = AppSite.hugo(of: host), !used.contains(other) else { continue }
            _ = await context.operations.execute(RemoveSite(site: host), as: .root)
        }
    }
}
