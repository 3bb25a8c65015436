internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Makes the releases of containers: finds or downloads the image, and builds the folder in it.
final class ImageSupplier: Sendable {
    typealias Reporter = @Sendable (ImageActivity) -> Void

    let local: LocalImages
    private let context: any FeatureContext
    /// The last download. A first release that doesn't start is removed, and the next try shouldn't download it again.
    private let recent = LockedOptional<(release: ContainerRelease, until: Instant)>()

    private var store: ObjectStore { context.sites.store }

    init(_ context: any FeatureContext, local: LocalImages) { (self.context, self.local) = (context, local) }

    /// Returns the release for an app with what was just published, or else with its current folder.
    /// - Parameter isUpdate: Whether to ask the registry even if the cluster has the image.
    func release(for app: Configuration.App, upload: Manifest? = nil, isUpdate: Bool = false, report: Reporter)
        async throws(ImageFailure) -> ContainerRelease
    {
        let survey = await NodeSurvey(context.peers)
        try survey.requireStateFolder()
        let release = try await assemble(for: app, upload: upload, isUpdate: isUpdate, report: report)
        // An older node takes a release back unless another one runs it within `start_timeout`. Packing takes longer.
        if !survey.olderNodes.isEmpty { _ = try? await local.prepare(release.summary) }
        return release
    }

    private func assemble(for app: Configuration.App, upload: Manifest?, isUpdate: Bool, report: Reporter)
        async throws(ImageFailure) -> ContainerRelease
    {
        let (settings, host) = (app.container, AppSite.host(of: app.name))
        var release: ContainerRelease
        if let archive = upload?.files[AppSite.imageArchiveName] {
            // Under a registry's name, other apps and builds would get it, too.
            guard settings.image == Configuration.Container.file else {
                throw ImageFailure("That is a container image. Set image = \"file\", and publish it again.")
            }
            report(ImageActivity(.pulling))
            release = try await puller(of: settings.image).load(archive)
        } else {
            release = try await image(settings.image, preferring: host, isUpdate: isUpdate, report: report)
        }
        // The download took time, in which another folder may have been published.
        let current = await local.contents(of: context.node.view.node?.site.currentEdition(of: host)?.release)
        guard let folder = upload?.files[AppSite.archiveName] ?? current?.folder else { return release }
        (release.program, release.summary.build) = (folder, settings.buildCommand)
        guard !settings.buildCommand.isEmpty else { return release }
        release.source = folder
        if let built = current?.container, built.summary == release.summary, built.source?.object == folder.object {
            release.program = built.program
            return release
        }
        report(ImageActivity(.building))
        let builder = ProgramBuilder(app: app, context: context)
        // The releases that have these files may be removed during the build.
        let pinned = try? await BlockingThread.run(name: "bramble-image", keepsCapabilities: true) { [release] in
            try release.pinFiles(in: store)
        }
        release.pins += [pinned].compactMap { $0 }
        let image = try await local.prepare(release.summary)
        local.setInUse(image, true)
        defer { local.setInUse(image, false) }
        let (program, pin) = try await builder.build(folder, in: image)
        release.program = program
        release.pins.append(pin)
        return release
    }

    /// Returns an image without a folder: from a release that has it, or else from its registry.
    func image(_ name: String, preferring host: HostName?, isUpdate: Bool = false, report: Reporter)
        async throws(ImageFailure) -> ContainerRelease
    {
        let isFile = name == Configuration.Container.file
        let stored = await storedImage(name, of: host, orOthers: !isFile)
        if let stored, !isUpdate { return stored }
        guard !isFile else {
            throw ImageFailure("This image comes from a file. Publish one that `docker save` has made.")
        }
        if !isUpdate, let release = recent.value?.release, release.summary.isImage(name) { return release }
        let release = try await download(name, replacing: stored, report: report)
        recent.value = (release, MonotonicClock.now().advanced(by: .seconds(600)))
        return release
    }

    /// Whether an image names a port, as ready-made apps do and runtimes don't. It downloads no layer.
    func hasPort(_ name: String) async throws(ImageFailure) -> Bool {
        if let stored = await storedImage(name, of: nil, orOthers: true) { return stored.summary.port != nil }
        return try await puller(of: name).inspect(for: .current, forPort: true).config.port != nil
    }

    /// Throws if a release for this host would be refused, so that nothing is downloaded in vain.
    func requirePublishable(at host: HostName?) throws(ImageFailure) {
        if let refusal = context.homes.followerRule?.publishRefusal { throw ImageFailure(refusal.asSentence) }
        guard let host, context.node.view.node?.site.hasCapacity(for: host) == false else { return }
        throw ImageFailure(
            "A cluster can't have more than \(HostedSites.maxSites) sites, programs and images for builds. Remove one.",
            isTransient: true)
    }

    /// Publishes a release, and waits until the nodes have it.
    func publish(_ release: ContainerRelease, at host: HostName?, origin: String) async throws(ImageFailure) {
        let isCancelled = LockedOptional<Bool>()
        let outcome = await withTaskCancellationHandler {
            try? await BlockingThread.run(name: "bramble-image", keepsCapabilities: true) { [context, store] in
                var release = release
                defer { withExtendedLifetime(release) {} }
                do throws(ImageFailure) {
                    let options = PublishOptions(isForced: true, origin: origin, site: host)
                    return context.publisher.publish(try release.site(in: store), options) { isCancelled.value == nil }
                } catch {
                    return .rejected(error.description)
                }
            }
        } onCancel: {
            isCancelled.value = true
        }
        guard let outcome else { throw .cancelled }
        if let reason = outcome.rejectionReason { throw ImageFailure(reason, isTransient: true) }
    }

    /// Lets the store collect the last download once it is old, or no setting names it.
    func expireDownload(keeping names: [String]) {
        guard let (release, until) = recent.value else { return }
        if until < MonotonicClock.now() || !names.contains(where: release.summary.isImage) { recent.value = nil }
    }

    private func puller(of name: String) -> ImagePuller {
        ImagePuller(
            name: name, login: context.node.view.configuration.registry(of: ImageReference(name)), store: store)
    }

    /// Looks at the current releases first, so that a rollback stays.
    private func storedImage(_ name: String, of host: HostName?, orOthers: Bool) async -> ContainerRelease? {
        let lists = (context.node.view.node?.site.hosts ?? []).filter { $0.site.flatMap(AppSite.app) != nil }
        let ordered = lists.filter { $0.site == host } + lists.filter { orOthers && $0.site != host }
        for edition in (ordered.compactMap(\.current) + ordered.flatMap(\.releases)).map(\.edition) {
            guard var release = await local.contents(of: edition.release)?.container, release.summary.isImage(name),
                context.releases.incompleteReleases[edition.release] == nil
            else { continue }
            (release.program, release.source, release.summary.build) = (nil, nil, "")
            return release
        }
        return nil
    }

    private func download(_ name: String, replacing stored: ContainerRelease?, report: Reporter)
        async throws(ImageFailure) -> ContainerRelease
    {
        report(ImageActivity(.pulling))
        // A node or a home that is off now keeps its image.
        let wanted = await NodeSurvey(context.peers).processors.union(NodeSurvey.processorsOfOtherHomes(context)).union(
            [.current])
            .union(Processor.allCases.filter { stored?.summary.manifests[$0.rawValue] != nil })
        return try await download(
            name, for: wanted, into: ContainerRelease(reference: name), reusing: stored, report: report)
    }

    /// Adds an image to a release, for those of `processors` that the registry has. If the release has a digest, that
    /// is fetched, wherever the tag points now.
    /// - Parameter stored: It is returned instead if the registry has nothing new.
    func download(
        _ name: String, for processors: Set<Processor>, into release: ContainerRelease,
        reusing stored: ContainerRelease? = nil,
        report: Reporter
    ) async throws(ImageFailure) -> ContainerRelease {
        let puller = puller(of: name)
        var (images, lacking) = ([(processor: Processor, image: RemoteImage)](), ImageFailure.cancelled)
        for processor in Processor.allCases.filter(processors.contains) {
            do throws(ImageFailure) {
                images.append((processor, try await puller.inspect(for: processor, digest: release.summary.digest)))
            } catch {
                // Those nodes report it themselves.
                guard error.lacksProcessor else { throw error }
                lacking = error
            }
        }
        guard let digest = images.first?.image.digest else { throw lacking }
        if let stored, stored.summary.digest == digest, stored.summary.manifests.count == images.count { return stored }
        let sizes = images.map { $0.image.layers.reduce(0) { $0 + UInt64($1.size) } }
        try await NodeSurvey(context.peers).requireRoom(for: sizes.max() ?? 0, of: name)
        let missing = images.map { puller.missingBytes(of: $0.image) }
        var release = release
        release.summary.digest = digest
        for (index, (processor, image)) in images.enumerated() {
            let (before, total) = (missing.prefix(index).reduce(0, +), missing.reduce(0, +))
            release = try await puller.pull(image, for: processor, into: release) {
                report(ImageActivity(.pulling, doneBytes: before + min($0, missing[index]), totalBytes: total))
            }
        }
        return release
    }
}
