internal import Deploying
internal import Glibc
internal import LinuxPlatform
internal import Outside

/// Lists, fetches and builds the branches of a git repository, through two sandboxes.
///
/// `bramble-fetch.socket` gets the credentials and runs git. `bramble-build.socket` gets only its checkout, and runs
/// the build command. Cancelling the task stops both.
struct GitClient: Sendable {
    /// What to make of a branch.
    struct Recipe: Sendable {
        /// The shell command that builds it; empty for none.
        let command: String
        /// The folder that has the result; empty for the whole checkout.
        let folder: String
        /// How long the command may run.
        let timeout: Duration
        /// The site's address, which the command gets as `URL`.
        var url = ""
        /// The path of an archive with the Hugo to use; nil for the installed one.
        var hugoArchive: String?
        /// The ID of the container image that the command runs in, the socket for such builds, and the name of the cache.
        var image: (id: String, socket: String, cache: String)?
    }

    /// Stores host keys that were seen for the first time, by their names in `known_hosts`.
    typealias HostKeyHandler = @Sendable ([String: String]) async -> Void

    /// How much of the disk a repository's download and its checkout may take together.
    static let maxDiskBytes = 4 << 30
    private static let listTimeout = Duration.seconds(60)
    private static let fetchTimeout = Duration.seconds(30 * 60)
    /// How much of the end of a build's output is searched for the reason of its failure.
    private static let maxTailSize = 8 << 10

    private let remote: GitRemote
    private let pin: HostKeyHandler
    /// Only `bramble.service` sets the variables. They have no defaults, so that a test never uses its host's services.
    var fetcherPath = getenv("BRAMBLE_FETCHER").map { String(cString: $0) }
    var builderPath = getenv("BRAMBLE_BUILDER").map { String(cString: $0) }

    /// Creates a client. It connects for each call.
    init(_ remote: GitRemote, pin: @escaping HostKeyHandler) { (self.remote, self.pin) = (remote, pin) }

    /// Returns all branches, and the server's default one if `withDefault`.
    func list(withDefault: Bool) async throws(SourceFailure) -> (heads: [SourceHead], defaultBranch: String?) {
        let (_, response) = try await ask("list", timeout: Self.listTimeout, branch: withDefault ? "HEAD" : "")
        _ = try response.result.get()
        return (response.heads, response.defaultBranch)
    }

    /// Returns ``FetchResponse/files`` of a branch. They include `folder`, if the branch has it.
    func inspect(_ branch: String, folder: String) async throws(SourceFailure) -> [String: String] {
        let (_, response) = try await ask("inspect", timeout: Self.fetchTimeout, branch: branch, folder: folder)
        if case .failure(let failure) = response.result { throw failure.of(response.revision) }
        return response.files
    }

    /// Fetches and builds the latest commit of a branch, and lets `consume` read a tar archive of the result.
    func fetch(
        _ branch: String, _ recipe: Recipe, log: @escaping @Sendable ([UInt8]) -> Void,
        consume: @Sendable (Int32) async -> Void
    ) async throws(SourceFailure) -> SourceRevision {
        let operation = recipe.command.isEmpty ? "folder" : "checkout"
        let (fetcher, response) = try await ask(
            operation, timeout: Self.fetchTimeout, branch: branch, folder: recipe.folder)
        defer { fetcher.stream.close() }
        for line in response.log { log(Array((line + "\n").utf8)) }
        do throws(SourceFailure) {
            let size = try response.result.get()
            guard let revision = response.revision else { throw FetchResponse.incomplete }
            if recipe.command.isEmpty {
                try await fetcher.pass(to: consume)
            } else {
                try await build(size, from: fetcher, recipe, log: log).pass(to: consume)
            }
            return revision
        } catch {
            throw error.of(response.revision)
        }
    }

    private func ask(_ operation: String, timeout: Duration, branch: String = "", folder: String = "")
        async throws(SourceFailure) -> (SandboxConnection, FetchResponse)
    {
        if remote.address.isSSH, remote.deployKeys[remote.address.identity] == nil {
            throw SourceFailure(
                .refused,
                "The repository \(remote.address) has no deploy key yet. Run `bramble source key \(remote.address)`, "
                    + "and add the key that it prints to the repository.",
                remedy: SourceRemedy(.key, address: "\(remote.address)"))
        }
        let fetcher = try SandboxConnection(unit: "bramble-fetch.socket", path: fetcherPath, timeout: timeout)
        let request = remote.request(operation, timeout: timeout, branch: branch, folder: folder)
        let response = try await fetcher.perform { [remote] () throws(SystemError) -> FetchResponse in
            try fetcher.send(request)
            var bytes: [UInt8] = []
            let isComplete = try fetcher.stream.receive(upTo: 0) { chunk in
                bytes += chunk
                return bytes.count <= FetchResponse.maxSize
            }
            return FetchResponse(isComplete ? bytes : [], from: remote, branch: branch)
        }
        if !response.hostKeys.isEmpty { await pin(response.hostKeys) }
        return (fetcher, response)
    }

    /// Builds the checkout that `fetcher` is about to send, and returns the connection that has the result.
    private func build(
        _ size: Int, from fetcher: SandboxConnection, _ recipe: Recipe, log: @escaping @Sendable ([UInt8]) -> Void
    ) async throws(SourceFailure) -> SandboxConnection {
        let builder = try SandboxConnection(
            unit: recipe.image == nil ? "bramble-build.socket" : "bramble-image-build.socket",
            path: recipe.image?.socket ?? builderPath, timeout: recipe.timeout)
        let folder = recipe.folder.isEmpty ? "." : recipe.folder
        let request = ["checkout", "\(recipe.timeout.components.seconds)", folder, recipe.command, "\(size)"]
        let failure = try await builder.perform { () throws(SystemError) -> SourceFailure? in
            if let image = recipe.image { try builder.send([image.id, image.cache]) }
            try builder.send(["url", recipe.url])
            if let path = recipe.hugoArchive { try builder.send("hugo", file: path) }
            try builder.send(request)
            guard try fetcher.copy(size, to: builder) else { return FetchResponse.incomplete }
            fetcher.stream.close()
            var tail: [UInt8] = []
            let isBuilt = try builder.stream.receive(upTo: 0) { chunk in
                log(Array(chunk))
                tail = Array((tail + chunk).suffix(Self.maxTailSize))
                return true
            }
            return isBuilt ? nil : Self.buildFailure(endingIn: tail)
        }
        if let failure { throw failure }
        return builder
    }

    /// Returns why a build has failed. `build-site` says so in its last line, which may follow unfinished output.
    static func buildFailure(endingIn output: [UInt8]) -> SourceFailure {
        guard let line = output.split(separator: UInt8(ascii: "\n")).last else {
            return SourceFailure(.transient, "The build couldn't start, probably because others are running.")
        }
        guard let marker = line.ranges(of: Array("bramble: ".utf8)).last else {
            return SourceFailure(.build, "The build was killed. It may need more memory than this node can spare.")
        }
        return SourceFailure(.build, RemoteText.sanitized(String(decoding: line[marker.upperBound...], as: UTF8.self)))
    }
}
