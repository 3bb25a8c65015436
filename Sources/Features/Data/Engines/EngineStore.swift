internal import ControlAPI
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Keeps the engines as a release, so that all nodes, linked homes and backups get them.
///
/// Each major version of PostgreSQL has a pseudo host, whose release has one signed file for each processor.
struct EngineStore: Sendable {
    /// The engines for this node's processor.
    struct Local: Equatable, Sendable {
        let release: ReleaseID
        let file: ObjectID
    }

    static let maxSize = 512 << 20

    let context: any FeatureContext

    private var store: ObjectStore { context.sites.store }

    /// The highest major version that the cluster has engines for.
    var newestMajor: Int? { context.node.view.node?.site.hosts.compactMap { $0.site.flatMap(AppSite.engines) }.max() }

    func release(of major: Int) -> ReleaseID? {
        context.node.view.node?.site.currentEdition(of: AppSite.host(ofEngines: major))?.release
    }

    /// Returns this node's file in a release; nil if there is none, or it hasn't arrived.
    func local(in release: ReleaseID) async -> Local? {
        try? await BlockingThread.run(name: "bramble-data", keepsCapabilities: true) {
            guard let file = try store.manifest(release).files[Processor.current.rawValue],
                try store.contains(file.object)
            else { return nil }
            return Local(release: release, file: file.object)
        }
    }

    /// Whether a release is known to have no file for this node.
    func lacksProcessor(_ release: ReleaseID) async -> Bool {
        let manifest = try? await BlockingThread.run(name: "bramble-data", keepsCapabilities: true) {
            try store.manifest(release)
        }
        return manifest.map { $0.files[Processor.current.rawValue] == nil } ?? false
    }

    /// Verifies the file that `descriptor` reads, and gives it to all nodes.
    func add(from descriptor: Int32) async throws -> EngineVersions {
        if let refusal = context.homes.followerRule?.publishRefusal { throw DataFailure(refusal.asSentence) }
        return try await BlockingThread.run(name: "bramble-data", keepsCapabilities: true) {
            var assembler = SiteAssembler(of: "the database engines", into: store, allowsLosingPages: true)
            var size = 0
            let stored = try assembler.store { buffer in
                let count = read(descriptor, buffer.baseAddress, buffer.count)
                size += count
                return count >= 0 && size <= Self.maxSize ? count : nil
            }
            guard let stored else { throw DataFailure("The file can't be read, or has more than 512 MB.") }
            let pins = try assembler.commitFiles()
            defer { withExtendedLifetime(pins) {} }
            let versions = try EngineVersions(await DataHelper.install(stored.object, from: store))
            let others = try release(of: versions.major).map {
                try store.manifest($0).files.filter { $0.path != versions.processor }
            }
            try assembler.add(stored, at: versions.processor)
            for other in others ?? [] {
                if let file = try assembler.pinStoredFile(other.object) { try assembler.add(file, at: other.path) }
            }
            let site = try assembler.finish()
            let options = PublishOptions(
                isForced: true, origin: "PostgreSQL \(versions.postgres)", site: AppSite.host(ofEngines: versions.major)
            )
            if let reason = context.publisher.publish(site, options, while: { true }).rejectionReason {
                throw DataFailure(reason)
            }
            return versions
        }
    }
}

/// What an engines file has, according to its signed manifest.
struct EngineVersions: Codable, Hashable, Sendable {
    let processor: String
    let postgres: String
    let patroni: String
    let etcd: String

    var major: Int { Int(postgres.prefix { $0 != "." }) ?? 0 }

    init(_ manifest: [String: String]) throws(DataFailure) {
        (processor, postgres) = (manifest["processor"] ?? "", manifest["postgres"] ?? "")
        (patroni, etcd) = (manifest["patroni"] ?? "", manifest["etcd"] ?? "")
        guard Processor(rawValue: processor) != nil, major > 0 else {
            throw DataFailure("These engines are for a later version of Bramble.")
        }
    }
}
