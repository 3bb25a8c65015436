internal import Settings
internal import Wire

/// The repository that a clone address, a clone command, or a page of GitHub, GitLab, Gitea or Bitbucket stands for.
struct PastedRepository: Hashable, Sendable {
    /// The address for `git clone`, or the text itself if it isn't understood.
    private(set) var address: String
    /// The branch that the page or the command names; empty for none.
    private(set) var branch = ""
    /// The folder that the page shows; empty for none.
    private(set) var folder = ""

    /// The hosts on which the path of every repository has two segments.
    private static let forges = ["github.com", "codeberg.org", "gitea.com", "bitbucket.org"]
    /// The usual first segments of branches with a slash.
    private static let branchGroups = ["feature", "feat", "fix", "bugfix", "hotfix", "release"]
    private static let fileExtensions = [".html", ".htm", ".md", ".toml", ".yaml", ".yml", ".json", ".txt"]

    /// Parses `text`. A URL doesn't show where a branch with a slash ends, so `knownBranch` decides if it matches.
    init(_ text: String, knownBranch: String = "") {
        let words = text.split(separator: " ").map(String.init)
        address = text
        if words.starts(with: ["git", "clone"]) {
            branch = words.drop { $0 != "-b" && $0 != "--branch" }.dropFirst().first ?? ""
            if let option = words.first(where: { $0.hasPrefix("--branch=") }) { branch = String(option.dropFirst(9)) }
            address =
                words.first { [branch] in $0 != branch && $0.first != "-" && $0.contains(where: ":/".contains) } ?? text
        }
        if words.count == 4, words.starts(with: ["gh", "repo", "clone"]) { address = "github.com/" + words[3] }
        address = Self.removingAccount(from: address)
        guard let url = PastedURL(address) else { return }
        let segments = url.segments
        guard let length = Self.repositoryLength(of: segments, at: url.origin.host),
            length < segments.count || address.contains(where: { "?#".contains($0) })
        else {
            if !address.hasPrefix("https://"), !address.hasPrefix("http://") {
                address = "\(url.root)\(url.path)\(url.query)"
            }
            return
        }
        address = url.root + "/" + url.path.split(separator: "/").prefix(length).joined(separator: "/")
        var page = segments.dropFirst(length).drop { $0 == "-" }
        guard let view = page.popFirst(), ["tree", "blob", "src", "commits", "branch"].contains(view) else { return }
        if view != "tree", view != "blob", page.count > 1, ["branch", "tag", "commit"].contains(page.first) {
            page.removeFirst()
        }
        let known = knownBranch.split(separator: "/").map(String.init)
        let guess = Self.branchGroups.contains(page.first ?? "") ? 2 : 1
        let count = !known.isEmpty && page.starts(with: known) ? known.count : guess
        branch = url.parameter("at") ?? page.prefix(count).joined(separator: "/")
        page = page.dropFirst(count)
        if let file = page.last, view == "blob" || view != "tree" && Self.fileExtensions.contains(where: file.hasSuffix)
        {
            // Only a start page says where the site is.
            page = file.hasPrefix("index.htm") ? page.dropLast() : []
        }
        folder = page.joined(separator: "/")
    }

    /// Removes the account name that Bitbucket and Azure DevOps put into a clone address. It would become the token.
    private static func removingAccount(from address: String) -> String {
        guard let url = PastedURL(address), let user = url.userInfo, !user.contains(":"),
            url.origin.host == "bitbucket.org" || url.segments.first == String(user)
        else { return address }
        return address.replacing("\(user)@", with: "", maxReplacements: 1)
    }

    /// Returns how many segments name the repository; nil if that isn't known.
    private static func repositoryLength(of segments: [String], at host: String) -> Int? {
        if forges.contains(where: { host == $0 || host == "www." + $0 }) { return 2 }
        guard segments.last?.hasSuffix(".git") == false else { return nil }
        let reservesViews = host.hasPrefix("github.") || host.hasPrefix("gitlab.")
        let marker = segments.indices.dropFirst(2).dropLast().first {
            segments[$0] == "-" || segments[$0...].dropLast().starts(with: ["src", "branch"])
                || reservesViews && ["tree", "blob"].contains(segments[$0])
        }
        return marker ?? (reservesViews ? segments.count : nil)
    }
}
