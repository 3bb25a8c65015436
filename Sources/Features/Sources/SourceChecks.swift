internal import ControlAPI
internal import Deploying
internal import Glibc
internal import Settings

/// Checks that this node has the programs that the cluster's repositories need. Any node can become the one that builds.
enum SourceChecks {
    private static let subject = "sources"
    /// The `PATH` that systemd gives to the sandboxes.
    private static let folders = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin"]

    /// A finding for each missing program; none if no source is a repository.
    static func findings(
        _ sources: [SourceSettings], isCard: Bool = access("/usr/lib/bramble/slots", F_OK) == 0,
        isInstalled: (String) -> Bool = isOnPath
    ) -> [Finding] {
        let repositories = sources.filter { !$0.isBucket }
        guard !repositories.isEmpty else { return [] }
        var needed = [(program: "git", package: "git")]
        if repositories.contains(where: { GitAddress($0.repository)?.isSSH == true }) {
            needed.append(("ssh", "openssh-client"))
        }
        // A build is a shell command, so only the usual generators are recognized.
        let programs = repositories.filter { HugoVersion($0.hugoVersion) == nil && $0.image.isEmpty }
            .compactMap { $0.buildCommand.split(separator: " ").first }
        for generator in ["hugo", "jekyll"] where programs.contains(generator[...]) {
            needed.append((generator, generator))
        }
        var findings = needed.filter { !isInstalled($0.program) }.map {
            Finding.problem(
                subject, "\($0.program) isn't installed, so this node can't publish new commits",
                unaffected: "it serves what is published",
                advice: isCard
                    ? "Build the site elsewhere, and publish the result." : "Run `sudo apt install \($0.package)`.")
        }
        if !isInstalled("git-lfs") {
            findings.append(
                .warning(
                    subject, "git-lfs isn't installed, so this node can't fetch files in Git LFS",
                    unaffected: "other repositories work", advice: "Run `sudo apt install git-lfs`."))
        }
        return findings.isEmpty ? [.good(subject, "the programs for repositories are installed")] : findings
    }

    static func isOnPath(_ program: String) -> Bool { folders.contains { access("\($0)/\(program)", X_OK) == 0 } }
}
