internal import Deploying
internal import Outside
internal import Settings

/// Reads a `[[source]]` that is a git repository, with the cluster's deploy keys and host keys.
struct GitSourceProvider: SourceProvider {
    private let source: Configuration.Source
    private let credentials: GitCredentialStore

    init(_ source: Configuration.Source, context: JobContext) {
        (self.source, credentials) = (source, GitCredentialStore(settings: context.settings))
    }

    func list() async throws(SourceFailure) -> SourceListing { .heads(try await makeClient().list()) }

    func fetch(
        _ head: SourceHead, log: @escaping @Sendable ([UInt8]) -> Void, consume: @Sendable (Int32) async -> Void
    ) async throws(SourceFailure) -> SourceRevision {
        let recipe = GitClient.Recipe(command: source.buildCommand, folder: source.folder, timeout: source.buildTimeout)
        return try await makeClient().fetch(head.branch, recipe, log: log, consume: consume)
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
