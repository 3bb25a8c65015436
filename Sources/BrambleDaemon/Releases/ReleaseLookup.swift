internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Finds the release that a person means.
enum ReleaseLookup: Hashable, Sendable {
    case found(PublishedRelease)
    /// Why there is none, or more than one.
    case failed(String)

    /// By its number, or the first digits of its ID; nil means the one before the current.
    static func find(_ name: String?, in site: SiteReport, of host: HostName? = nil) -> ReleaseLookup {
        let list = site.releases(of: host)
        let current = host == nil ? site.current : site.hosts.first { $0.site == host }?.current?.edition
        guard let name else {
            // Who changes their mind before a release is live wants the one that still is.
            if host == nil, site.isChanging, let live = list.first(where: { $0.edition == current }) {
                return .found(live)
            }
            let earlier = list.first { release in
                release.edition.number > 0
                    && current.map { release.edition < $0 && release.edition.release != $0.release } ?? true
            }
            if let earlier { return .found(earlier) }
            // The first that was published has none but the site from before.
            let others = list.filter {
                $0.edition.number == 0 && !$0.isDraft && $0.edition.release != current?.release
            }
            return others.count == 1 ? .found(others[0]) : .failed(noEarlierReleaseMessage(among: others, host))
        }
        let byNumber = list.filter { $0.edition.number > 0 && "\($0.edition.number)" == name }
        let digits = name.lowercased()
        let byID = list.filter { digits.utf8.count >= 4 && $0.edition.release.description.hasPrefix(digits) }
        let found = byNumber.isEmpty ? byID : byNumber
        guard let first = found.first else {
            return .failed(
                "there is no release \(TerminalText.escape(name)). `\(host.listReleasesCommand)` shows those that there are"
            )
        }
        guard found.allSatisfy({ $0.edition.release == first.edition.release }) else {
            return .failed(
                "more than one release is called \(name): "
                    + HumanFormat.list(found.map(\.edition.release.short)) + ". Use the first digits of the ID")
        }
        return .found(first)
    }

    /// What nodes have brought along has no place in the order of releases, so a person has to choose.
    private static func noEarlierReleaseMessage(among others: [PublishedRelease], _ host: HostName?) -> String {
        guard let other = others.first else {
            return "there is no earlier release to go back to. `\(host.listReleasesCommand)` shows those that there are"
        }
        return
            "there is no earlier release with a number. `\(host.listReleasesCommand)` also shows those without one. Choose one "
            + "by the first digits of its ID, for example: `\(host.rollbackCommand) \(other.edition.release.short)`"
    }
}

extension HostName? {
    /// What a command needs to be about this host's site, with a blank before it.
    var siteOption: String { map { " --site \($0)" } ?? "" }
    /// The command that lists the releases of this host's site, or of an app's program.
    var listReleasesCommand: String {
        flatMap(AppSite.app).map { "bramble app releases \($0)" } ?? "bramble releases\(siteOption)"
    }
    /// The same for the command that goes back to one of them.
    var rollbackCommand: String {
        flatMap(AppSite.app).map { "bramble app rollback \($0)" } ?? "bramble rollback\(siteOption)"
    }
}

extension PublishedRelease {
    /// What people write after `bramble rollback`, with a blank before it.
    var commandArguments: String {
        site.siteOption + " " + (edition.number > 0 ? "\(edition.number)" : edition.release.short)
    }
}
