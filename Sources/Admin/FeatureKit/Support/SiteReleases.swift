internal import ClusterState
package import Publishing
package import Releases
package import Wire

extension HostName? {
    /// The `--site` option for this host, with a leading space; empty for the main site.
    package var siteOption: String { map { " --site \($0)" } ?? "" }
    /// The command that lists the releases of this host's site, or of an app's program.
    package var listReleasesCommand: String {
        flatMap(AppSite.app).map { "bramble app releases \($0)" } ?? "bramble releases\(siteOption)"
    }
    /// The command that rolls back this host's site, or an app's program.
    package var rollbackCommand: String {
        flatMap(AppSite.app).map { "bramble app rollback \($0)" } ?? "bramble rollback\(siteOption)"
    }
}

extension SiteReport {
    /// Returns the current edition of a host's site; nil is the main site.
    package func currentEdition(of host: HostName?) -> Edition? {
        host == nil ? current : hosts.first { $0.site == host }?.current?.edition
    }
}

extension PublishedRelease {
    /// Describes a manifest as a release that has no number or publisher yet.
    package init(_ manifest: Manifest, origin: String) {
        self.init(
            Edition(number: 0, publisher: NodeID(high: 0, low: 0), release: manifest.id), time: SettingsProposal.now,
            files: UInt32(clamping: manifest.files.count), bytes: manifest.totalSize, origin: origin)
    }
}
