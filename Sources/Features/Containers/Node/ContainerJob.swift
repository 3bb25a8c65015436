package import ClusterState
package import ControlAPI
package import Dashboard
package import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
package import Releases
package import Settings
package import Wire

/// The containers' part on every node, which other features find among the jobs. It completes published programs,
/// keeps the packed images in step with the releases, and tells the containers the cluster's addresses.
package final class ContainerJob: Job, ProgramCompleter {
    private let context: any FeatureContext
    private let supplier: ImageSupplier
    /// Counts the changes of the images for builds.
    private let changes = LatestValue(0)

    private var local: LocalImages { supplier.local }

    init(_ context: any FeatureContext, supplier: ImageSupplier) {
        (self.context, self.supplier) = (context, supplier)
        context.links.onRequest(.processors) { [peers = context.peers] _, _ in
            Array(await NodeSurvey(peers).processors.map(\.rawValue).sorted().joined(separator: " ").utf8)
        }
    }

    package var subscriptions: [SettingsSubscription] {
        [SettingsSubscription(to: \.git) { _ in self.changes.update { $0 += 1 } }]
    }

    package var handlers: [OperationHandler] {
        [
            OperationHandler(GetContainerSupport.self) { [data = context.data] _ in .init(dataPath: data.dataPath) },
            OperationHandler(PrepareBuildImage.self) { [self] _ in
                let name = context.node.view.configuration.git.image
                guard !name.isEmpty else { throw Refusal("git.image names no image.") }
                let image = try await prepareBuildImage(name)
                return .init(id: "\(image.id)", socket: image.socket)
            },
        ]
    }

    package var routes: [Route] { [ProjectBuild.route(context, containers: self)] }

    package func stateKeys(in configuration: Configuration) -> [String] { [UploadImages.key] }

    // MARK: - For apps

    /// Whether this node has packed the image of a release, or the release has none. Otherwise that starts. Blocks.
    package func isReady(_ release: ReleaseID) throws(ImageFailure) -> Bool {
        guard let container = local.readContents(of: release)?.container else { return true }
        if let problem = ContainerTools.stateProblem { throw ImageFailure(problem) }
        return try local.isReady(container.summary)
    }

    /// Whether an app may run a release. Homes share releases but not their services, which may have other images.
    package func isAllowed(_ release: ReleaseID, for app: Configuration.App) -> Bool {
        !app.container.isService
            || local.readContents(of: release)?.container?.summary.isImage(app.container.image) == true
    }

    /// Returns the environment that an app runs a release with, in its image if the release has one. Blocks.
    package func environment(of app: Configuration.App, for release: ReleaseID?, in directory: ProgramDirectory)
        -> ProgramEnvironment
    {
        guard let release, let container = local.readContents(of: release)?.container,
            let image = container.summary.localImage
        else { return ProgramEnvironment(app) }
        let launch = ContainerLaunch(
            app, container, hasRun: directory.containerHasRun(release), node: context.node.view.configuration.node.name)
        return ProgramEnvironment(app, image: image, settings: (try? JSONCoding.string(launch)) ?? "")
    }

    /// Whether nothing happens about an app's image until the owner publishes a folder or a file.
    package func awaitsUpload(for app: String, in records: SharedRecords) -> Bool {
        records.value(ImageState.self, at: ImageState.key(of: app))?.isWaiting == true
            && records.value(ImageActivity.self, at: ImageActivity.key(of: app)) == nil
    }

    package func complete(
        _ site: ImportedSite, of host: HostName, reportProgress: (PublishProgress) -> Bool,
        publish: (ImportedSite) -> PublishOutcome
    ) -> PublishOutcome {
        guard let app = context.node.view.configuration.programs.first(where: { $0.name == AppSite.app(of: host) }),
            app.container.isEnabled, site.manifest.files[AppSite.containerName] == nil
        else { return publish(site) }
        let (result, activity) = (
            LockedOptional<Result<ContainerRelease, ImageFailure>>(), LatestValue<ImageActivity?>(nil)
        )
        let task = Task { [context, supplier] in
            result.value = await ImageActivity.sharing(activity, of: app.name, context) { report throws(ImageFailure) in
                try await supplier.release(for: app, upload: site.manifest, report: report)
            }
        }
        while true {
            do throws(ImageFailure) {
                if var release = try result.value?.get() {
                    defer { withExtendedLifetime(release) {} }
                    let now = context.node.view.configuration.programs.first { $0.name == app.name }?.container
                    guard now?.image == app.container.image, now?.buildCommand == app.container.buildCommand else {
                        throw ImageFailure("The app's image or build has changed meanwhile. Publish it again.")
                    }
                    return publish(try release.site(in: context.sites.store))
                }
            } catch {
                return .rejected("\(error) \(PublishErrorMessage.nothingPublished)")
            }
            if !reportProgress(.preparing(activity.value?.text(image: app.container.image) ?? "Reading")) {
                task.cancel()
            }
            usleep(100_000)
        }
    }

    // MARK: - For builds

    /// Whether this node can run images.
    package static var isSupported: Bool { HelperSocket.pull.path != nil && ContainerTools.problem == nil }

    /// Makes an image ready for a build on this node. If the cluster lacks it, it is downloaded and given to all nodes.
    package func prepareBuildImage(_ name: String) async throws(ImageFailure) -> (id: ObjectID, socket: String) {
        (try await prepareBuildImage(name) { _ in }, HelperSocket.build.path ?? "")
    }

    /// The same for a project that is uploaded, whose image no setting names.
    func prepareUploadImage(_ name: String, report: ImageSupplier.Reporter) async throws(ImageFailure) -> ObjectID {
        await context.node.setValue(UploadImages(context.node.records).adding(name), at: UploadImages.key)
        changes.update { $0 += 1 }
        return try await prepareBuildImage(name, report: report)
    }

    private func prepareBuildImage(_ name: String, report: ImageSupplier.Reporter) async throws(ImageFailure)
        -> ObjectID
    {
        let host = Self.host(ofBuildImage: name)
        let isNew = context.node.view.node?.site.currentEdition(of: host) == nil
        if isNew { try supplier.requirePublishable(at: host) }
        let release = try await supplier.image(name, preferring: host, report: report)
        if isNew {
            try await supplier.publish(release, at: host, origin: "image \(name)")
        }
        return try await local.prepare(release.summary)
    }

    private static func host(ofBuildImage name: String) -> HostName? {
        let reference = ContainerRelease.Summary.reference(of: name)
        return AppSite.host(ofBuildImage: String(ObjectID(hashing: Array(reference.utf8)).description.prefix(16)))
    }

    private func buildImages(in configuration: Configuration) -> [String] {
        let others = context.jobs.flatMap { ($0 as? any BuildImageUser)?.buildImages(in: configuration) ?? [] }
        return (others + [configuration.git.image] + UploadImages(context.node.records).names).filter { !$0.isEmpty }
    }

    // MARK: - Upkeep

    /// Polls once a second, but only while there are images.
    package func run() async {
        var (network, builds) = ("", [HostName?]())
        for await _ in changes.values() {
            repeat {
                // Another home may have build images that this one never named.
                let named = buildImages(in: context.node.view.configuration).map(Self.host(ofBuildImage:))
                builds += UploadImages(context.node.records).expiredNames.map(Self.host(ofBuildImage:))
                for case let host? in builds
                where !named.contains(host) && context.node.view.node?.site.currentEdition(of: host) != nil {
                    _ = await context.operations.execute(RemoveSite(site: host), as: .root)
                }
                builds = named
                guard await reconcile(&network) else { break }
            } while await sleepUnlessCancelled(.seconds(1))
        }
        await local.stop()
    }

    /// Returns whether anything is left to watch.
    private func reconcile(_ network: inout String) async -> Bool {
        let view = context.node.view
        guard let node = view.node else { return true }
        let (apps, builds) = (view.configuration.programs, buildImages(in: view.configuration))
        let names = apps.map(\.container.image).filter { !$0.isEmpty } + builds
        supplier.expireDownload(keeping: names)
        let buildHosts = node.site.hosts.compactMap(\.site).filter(AppSite.isBuildImage)
        let installed = local.installed
        guard !names.isEmpty || !installed.isEmpty else { return false }

        let text = ClusterNetwork.text(node, view.configuration, own: context.apps.shareAddress)
        if text != network, await write(text) { network = text }
        var releases = Set(buildHosts.compactMap { node.site.currentEdition(of: $0)?.release })
        for app in apps {
            let running = ProgramDirectory(app.name, in: context.data.dataPath, store: context.sites.store)
                .lastKnownGood
            let current = node.site.currentEdition(of: AppSite.host(of: app.name))?.release
            let pending = node.site.releases(of: AppSite.host(of: app.name)).map(\.edition).filter { $0.number == 0 }
            releases.formUnion([running, current].compactMap { $0 } + pending.map(\.release))
            // The script `run` deletes a damaged image.
            if let summary = await local.contents(of: running)?.container?.summary { _ = try? local.isReady(summary) }
        }
        for release in releases { _ = await local.contents(of: release) }
        await local.removeUnused(keeping: releases, installed: installed)
        return true
    }

    private func write(_ network: String) async -> Bool {
        let path = "\(context.data.dataPath)/\(ClusterNetwork.path)"
        let result: Void? = try? await BlockingThread.run(name: "bramble-image", keepsCapabilities: true) {
            try Directory.create(path.parentDirectory, mode: 0o700)
            try AtomicFile.write(Array(network.utf8), to: path)
        }
        return result != nil
    }
}

/// A job whose settings name images for builds, which must then stay in the store.
package protocol BuildImageUser: Job {
    /// Returns the names; empty ones are ignored.
    func buildImages(in configuration: Configuration) -> [String]
}
