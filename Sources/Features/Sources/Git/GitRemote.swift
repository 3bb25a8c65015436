internal import Deploying
internal import Outside

/// A repository, with all that the fetch sandbox needs to read it.
struct GitRemote: Sendable {
    /// The repository's address.
    let address: GitAddress
    /// The credential for HTTP, as `TOKEN` or `USER:TOKEN`; empty for none. Secret.
    var token: String
    /// The deploy keys of the repositories on the same host, by `GitAddress.identity`. Submodules may need them.
    var deployKeys: [String: DeployKey] = [:]
    /// The pinned SSH keys of the host, as lines of `known_hosts`.
    var hostKeys: [String] = []

    /// Creates a remote without SSH keys.
    init(_ address: GitAddress, token: String = "") { (self.address, self.token) = (address, token) }

    /// Returns text from the server or the repository as one printable line, without the token.
    func sanitized(_ text: String) -> String {
        RemoteText.sanitized(
            text, hiding: [token] + token.split(separator: ":", maxSplits: 1).suffix(1).map(String.init))
    }

    /// Returns the fields of a request to `fetch-source`, which documents them.
    func request(_ operation: String, timeout: Duration, branch: String = "", folder: String = "") -> [String] {
        let limits = ["\(timeout.components.seconds)", "\(GitClient.maxDiskBytes >> 10)"]
        let credentials = [token, hostKeys.map { $0 + "\n" }.joined(), "\(deployKeys.count)"]
        let keys = deployKeys.flatMap { [$0.key, $0.value.privateFile] }
        return [[operation], limits, [address.description, branch, folder], credentials, keys].flatMap { $0 }
    }
}
