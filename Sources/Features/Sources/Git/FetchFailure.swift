internal import Deploying

/// Words an error of `fetch-source` for the owner.
struct FetchFailure {
    let remote: GitRemote
    let branch: String
    /// The repository that has failed: the source's, or a submodule's.
    let address: GitAddress
    /// Git's reason or the script's sentence, sanitized.
    let detail: String

    /// Returns the failure for one of the script's kinds.
    func described(as kind: String) -> SourceFailure {
        switch kind {
        case "access":
            SourceFailure(
                .refused, "\(subject) doesn't exist, or Bramble may not read it. \(accessAdvice)\(reason)",
                remedy: address.isSSH && address.host == remote.address.host
                    ? SourceRemedy(.key, address: "\(address)") : nil)
        case "branch": SourceFailure(.refused, "\(subject) has no branch \(remote.sanitized(branch)).")
        case "network":
            SourceFailure(.transient, "\(subject) can't be reached. Check the network and the server.\(reason)")
        case "certificate":
            SourceFailure(
                .transient,
                "\(subject) has a certificate that this node doesn't trust. Check the certificate and this node's "
                    + "clock, or use the repository's SSH address.\(reason)")
        case "host-key":
            SourceFailure(
                .refused,
                "The SSH key of \(address.host) has changed, so nothing is fetched from it. Its new fingerprint is "
                    + "\(detail). If the server's owner confirms that, run `bramble source trust \(address)`.",
                remedy: SourceRemedy(.trust, address: "\(address)"))
        case "content": SourceFailure(.build, isSubmodule ? "In the submodule \(address): \(detail)" : detail)
        default: SourceFailure(.refused, detail)
        }
    }

    private var isSubmodule: Bool { address.identity != remote.address.identity }

    private var subject: String { "The \(isSubmodule ? "submodule" : "repository") \(address)" }

    private var reason: String { detail.isEmpty ? "" : " Git says: \(detail)\(detail.hasSuffix(".") ? "" : ".")" }

    private var accessAdvice: String {
        if address.host != remote.address.host {
            return "A submodule on another host must be public, because credentials go only to \(remote.address.host)."
        }
        if address.isSSH {
            return "Check the address, and add the deploy key that `bramble source key \(address)` prints."
        }
        return remote.token.isEmpty
            ? "Check the address. If it's private, set a token (--token, or under [[source]]), or use its SSH address."
            : "Check the address, and whether the token has expired or may read it."
    }
}
