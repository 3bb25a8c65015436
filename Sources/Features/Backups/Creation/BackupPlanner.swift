internal import Backups
internal import NodeCore
internal import Publishing
internal import Releases
internal import Wire

/// Decides which releases go into a backup. Its methods read the disk.
struct BackupPlanner {
    let node: NodeSnapshot
    let nodeName: String
    let store: ObjectStore

    /// The release that the main site serves, unless that is the default page.
    private var mainRelease: ReleaseID? {
        node.site.current?.release ?? (node.site.hasOwnLocalSite ? try? store.active : nil)
    }

    /// The releases to hold before `addSites` is called.
    var releases: Set<ReleaseID> {
        Set(node.site.allReleases.map(\.edition.release) + [mainRelease].compactMap { $0 })
    }

    /// Adds the sites and programs. An earlier release or a draft that this node lacks is named as missing.
    func addSites(to index: inout BackupIndex) throws(BackupError) {
        var main = node.site.releases
        let current = mainRelease
        if let current, !main.contains(where: { $0.edition.release == current }) {
            // A site from the folder isn't listed until something is published.
            let manifest = try? store.manifest(current)
            let release = PublishedRelease(
                Edition(number: 0, publisher: node.session.node, release: current),
                files: UInt32(clamping: manifest?.files.count ?? 0), bytes: manifest?.totalSize ?? 0,
                origin: "the site folder on \(nodeName)")
            main.insert(release, at: 0)
        }
        try add(main, of: nil, current: current, to: &index)
        for list in node.site.hosts {
            try add(list.releases, of: list.site, current: list.current?.edition.release, to: &index)
        }
    }

    private func add(_ list: [PublishedRelease], of host: HostName?, current: ReleaseID?, to index: inout BackupIndex)
        throws(BackupError)
    {
        let site = host.map(AppSite.displayName) ?? "the main site"
        let absent = Set(list.map(\.edition.release)).filter { !isComplete($0) }
        if let current, absent.contains(current) {
            throw .failed(
                "\(nodeName) doesn't have all files of the current release of \(site) yet. Try again in a minute, or "
                    + "on another node.")
        }
        index.missing += list.filter { absent.contains($0.edition.release) }.map {
            "The \($0.isDraft ? "draft" : "earlier release") \($0.edition) of \(site) is missing: \(nodeName) doesn't "
                + "have all its files."
        }
        let releases = list.filter { !absent.contains($0.edition.release) }.map(BackupIndex.Release.init)
        if !releases.isEmpty { index.sites.append(BackupIndex.Site(host: host, current: current, releases: releases)) }
    }

    private func isComplete(_ release: ReleaseID) -> Bool {
        do { return try store.firstMissingPath(in: release) == nil } catch { return false }
    }
}
