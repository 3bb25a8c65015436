internal import Containers
internal import Deploying
internal import FeatureKit
internal import Settings

/// Reads a `[[source]]` that is a git repository, with the cluster's deploy keys and host keys.
struct GitSourceProvider: SourceProvider {
    private let source: SourceSettings
    private let context: any FeatureContext
    private let credentials: GitCredentialStore

    init(_ source: SourceSettings, context: any FeatureContext) {
        (self.source, self.context, credentials) = (source, context, GitCredentialStore(settings: context.settings))
    }

    func list() async throws(SourceFailure) -> SourceListing {
        let setup = SourceSetup(source, context: context)
        let (heads, defaultBranch) = try await makeClient().list(withDefault: setup != nil && source.branch.isEmpty)
        let isChanged = try await setup?.follow(defaultBranch, among: heads)
        return isChanged == true ? .unsettled(pollAfter: source.interval) : .heads(heads)
    }

    func fetch(
        _ head: SourceHead, log: @escaping @Sendable ([UInt8]) -> Void, consume: @Sendable (Int32) async -> Void
    ) async throws(SourceFailure) -> SourceRevision {
        let note = try await SourceSetup(source, context: context)?.completeBuild(of: head.branch, with: makeClient())
        // Only the end of a log is kept.
        defer { if let note { log(Array("\n\(BuildLog.warningPrefix)\(note)\n".utf8)) } }
        var recipe = GitClient.Recipe(command: source.buildCommand, folder: source.folder, timeout: source.buildTimeout)
        recipe.url = context.buildURL(of: source.site)
        if !recipe.command.isEmpty, let version = HugoVersion(source.hugoVersion) {
            recipe.hugoArchive = try await HugoStore(context: context).archive(of: version)
        }
        if !recipe.command.isEmpty, !source.image.isEmpty {
            log(Array("Getting the image \(source.image) ready.\n".utf8))
            // Whoever can open a branch must not decide what the next build of the site finds in its cache.
            let isPreview = !(source.branch.isEmpty ? ["main", "master"] : [source.branch]).contains(head.branch)
            recipe.image = try await prepareImage(cache: (isPreview ? "preview." : "source.") + source.name)
        }
        do throws(SourceFailure) {
            return try await makeClient().fetch(head.branch, recipe, log: log, consume: consume)
        } catch {
            guard let note, error.kind == .build else { throw error }
            throw SourceFailure(.build, "\(error.message) \(note)").of(error.revision)
        }
    }

    private func prepareImage(cache: String) async throws(SourceFailure) -> (id: String, socket: String, cache: String)?
    {
        do throws(ImageFailure) {
            let image = try await context.jobs.first(ContainerJob.self)?.prepareBuildImage(source.image)
            return image.map { ("\($0.id)", $0.socket, cache) }
        } catch {
            throw SourceFailure(error.isTransient ? .transient : .refused, error.description)
        }
    }

    /// Keys can change while the source's settings don't, so each call has a new client.
    private func makeClient() async throws(SourceFailure) -> GitClient {
        guard let address = GitAddress(source.repository) else {
            throw SourceFailure(.refused, "The repository's address isn't valid. Correct it under [[source]].")
        }
        return GitClient(await credentials.remote(address, token: source.token)) { [credentials] hostKeys in
            await credentials.pin(hostKeys, of: address)
        }
    }
}
