internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Resolves a release name that a user has typed.
enum ReleaseLookup {
    /// Finds a release by its number or by a prefix of its ID. A nil name selects the release before the current one.
    static func find(_ name: String?, in site: SiteReport, of host: HostName? = nil) throws(Refusal) -> PublishedRelease
    {
        let list = site.releases(of: host)
        let current = site.currentEdition(of: host)
        guard let name else {
            // A rollback during a rollout targets the release that is still live.
            if host == nil, site.isChanging, let live = list.first(where: { $0.edition == current }) {
                return live
            }
            let earlier = list.filter { release in
                release.edition.number > 0
                    && current.map { release.edition < $0 && release.edition.release != $0.release } ?? true
            }
            // After a split, the numbers of the earlier releases don't follow their times.
            let latest = earlier.max { $0.stamp?.time.rawValue ?? 0 < $1.stamp?.time.rawValue ?? 0 }
            if let found = earlier.first?.stamp == nil ? earlier.first : latest { return found }
            // Before the first numbered release, there are only unnumbered ones.
            let unnumbered = list.filter {
                $0.edition.number == 0 && !$0.isDraft && $0.edition.release != current?.release
            }
            // Next to a listed local site, the only other release may be a recovered one of another site.
            let others = unnumbered.filter { host != nil || $0.edition.release != site.localRelease }
            if unnumbered.count == 1, !others.isEmpty { return unnumbered[0] }
            throw Refusal(noEarlierReleaseMessage(among: others, host))
        }
        let byNumber = list.filter { $0.edition.number > 0 && "\($0.edition.number)" == name }
        let digits = name.lowercased()
        let byID = list.filter { digits.utf8.count >= 4 && $0.edition.release.description.hasPrefix(digits) }
        let found = byNumber.isEmpty ? byID : byNumber
        guard let first = found.first else {
            throw Refusal(
                "there is no release \(TerminalText.escape(name)). `\(host.listReleasesCommand)` lists them all")
        }
        guard found.allSatisfy({ $0.edition.release == first.edition.release }) else {
            throw Refusal(
                "more than one release is called \(name): "
                    + HumanFormat.list(found.map(\.edition.release.short)) + ". Use the first digits of the ID")
        }
        return first
    }

    /// The message when no earlier numbered release exists. Unnumbered releases have no order, so the user must choose
    /// one.
    private static func noEarlierReleaseMessage(among unnumbered: [PublishedRelease], _ host: HostName?) -> String {
        guard let other = unnumbered.first else {
            return "there is no earlier release to go back to. `\(host.listReleasesCommand)` lists them all"
        }
        return
            "there is no earlier release with a number. `\(host.listReleasesCommand)` also shows those without one. Choose one "
            + "by the first digits of its ID, for example: `\(host.rollbackCommand) \(other.edition.release.short)`"
    }
}

extension PublishedRelease {
    /// The command-line arguments that select this release, with a leading space.
    var commandArguments: String {
        site.siteOption + " " + (edition.number > 0 ? "\(edition.number)" : edition.release.short)
    }
}
