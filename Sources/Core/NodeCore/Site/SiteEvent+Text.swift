public import Publishing

extension SiteEvent {
    /// The log level.
    var level: Event.Level {
        switch self {
        case .live, .behind(false), .joinedCluster: .notice
        case .superseded, .abandoned, .leftBehind, .stuck, .behind(true), .localSiteChosen: .warning
        }
    }

    /// The log message. `name` is the affected member's name.
    func text(memberName name: String) -> String {
        switch self {
        case .live(let release):
            "release \(release.edition)" + (release.site.map { " of \(AppSite.displayName($0))" } ?? "") + " is live"
        case .superseded(let mine, let other):
            "release \(other.edition) was published on another node too, and is the one that goes live. Release "
                + "\(mine.unnumbered.edition) is in the list of releases, without a number"
        case .abandoned(let release):
            "release \(release.edition) isn't published: the node that published it went away before any other had all of "
                + "it. The site stays as it was"
        case .leftBehind(_, let release):
            "member \(name) takes too long to get release \(release.edition), so the others don't wait for it. It serves "
                + "the site again when it has the release"
        case .stuck(let release, let problem):
            "this node can't get release \(release.edition): \(problem.text). It keeps trying"
        case .behind(true): "the other nodes serve a newer release, so this node serves nothing until it has that one"
        case .behind(false): "this node has caught up with the other nodes"
        case .localSiteChosen(let release):
            "the nodes had different sites. Every node now gets the one from this node, as release \(release.edition). The "
                + "other sites are in the list of releases"
        case .joinedCluster:
            "this node's cluster has joined another one, so it now gets that cluster's site. Its own site is in the list of "
                + "releases"
        }
    }
}

extension SiteProblem {
    /// What is wrong, as a part of a sentence.
    public var text: String {
        switch self {
        case .noSpace: "there's no space left on its disk"
        case .diskFailure: "its disk can't be written"
        case .unreachable: "it can't connect to the nodes that have it. Open the TCP port after the [cluster] port"
        case .damaged: "a file is damaged on the nodes that have it. Publish the site again"
        }
    }
}
