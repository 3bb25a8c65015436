internal import Deploying

/// What `fetch-source` reports before its archive. That script documents the format.
///
/// The sandbox handles hostile input, so its response is untrusted too. Lines that aren't valid are ignored.
struct FetchResponse: Sendable {
    /// The max size of a response in bytes. It is enough for the script's limit of 10,000 branches.
    static let maxSize = 4 << 20
    private static let maxLogLines = 100
    private static let maxHostKeys = 8

    /// The branches, for a listing.
    private(set) var heads: [SourceHead] = []
    /// The branch that the server's `HEAD` names, for a listing.
    private(set) var defaultBranch: String?
    /// The texts of configuration files by path, for an inspection. The paths of folders end with a slash.
    private(set) var files: [String: String] = [:]
    /// The commit that was fetched.
    private(set) var revision: SourceRevision?
    /// The new SSH keys of the repository's host, by their names in `known_hosts`.
    private(set) var hostKeys: [String: String] = [:]
    /// Printable lines for the build's log.
    private(set) var log: [String] = []
    /// The size of the archive that follows, which is 0 for a listing; or why the request has failed.
    private(set) var result: Result<Int, SourceFailure> = .failure(Self.incomplete)

    /// The failure for a response that lacks its result.
    static let incomplete = SourceFailure(
        .transient, "The service that fetches repositories has stopped without an answer. This node may lack memory.")

    /// Parses the response to a request about `branch` of `remote`.
    init(_ bytes: [UInt8], from remote: GitRemote, branch: String = "") {
        for line in bytes.split(separator: UInt8(ascii: "\n")) {
            let (keyword, rest) = Self.splitWord(line)
            let (first, tail) = Self.splitWord(rest)
            switch keyword {
            case "branch":
                if Self.isCommit(first), let name = Self.branchName(tail) {
                    heads.append(SourceHead(branch: name, id: first))
                }
            case "default": defaultBranch = Self.branchName(rest)
            case "file":
                let path = rest.prefix { $0 != 1 }
                files[Self.text(path)] = Self.text(rest.dropFirst(path.count + 1).map { $0 == 1 ? 0x0A : $0 }[...])
            case "commit" where Self.isCommit(first): revision = SourceRevision(id: first, subject: Self.text(tail))
            case "host-key" where hostKeys.count < Self.maxHostKeys && remote.address.hasKnownHostsName(first):
                hostKeys[first] = Self.text(tail)
            case "log" where log.count < Self.maxLogLines: log.append(remote.sanitized(Self.text(rest)))
            case "ok": result = .success(0)
            case "archive":
                if let size = Int(first), (1...2 * GitClient.maxDiskBytes).contains(size) { result = .success(size) }
            case "error":
                let (address, detail) = Self.splitWord(tail)
                let failure = FetchFailure(
                    remote: remote, branch: branch, address: GitAddress(address) ?? remote.address,
                    detail: remote.sanitized(Self.text(detail)))
                result = .failure(failure.described(as: first))
            default: break
            }
        }
    }

    private static func splitWord(_ bytes: ArraySlice<UInt8>) -> (word: String, rest: ArraySlice<UInt8>) {
        let word = bytes.prefix { $0 != UInt8(ascii: " ") }
        return (text(word), bytes.dropFirst(word.count + 1))
    }

    private static func text(_ bytes: ArraySlice<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }

    private static func isCommit(_ id: String) -> Bool {
        [40, 64].contains(id.utf8.count)
            && id.utf8.allSatisfy { (0x30...0x39).contains($0) || (0x61...0x66).contains($0) }
    }

    private static func branchName(_ bytes: ArraySlice<UInt8>) -> String? {
        guard (1...255).contains(bytes.count), bytes.allSatisfy({ $0 > 0x20 && $0 != 0x7F }) else { return nil }
        return String(validating: bytes, as: UTF8.self)
    }
}
