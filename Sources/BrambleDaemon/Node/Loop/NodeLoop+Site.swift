internal import ControlAPI
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import WebServer
internal import Wire

/// Executes the node's decisions about the replicated site, by passing them to other threads.
extension NodeLoop {
    /// Tells the web server whether to serve the site or withhold it.
    func applySiteAccess(_ access: SiteAccess) { setup.site.setSuspensionReason(access.unavailableMessage) }

    /// Activates the hosts' own sites and app programs. These hosts stop showing the main site immediately, although
    /// loading their own may take a moment.
    func serve(_ hosts: [HostedSite]) {
        let sites = hosts.filter { AppSite.app(of: $0.host) == nil }
        setup.site.setVirtualHosts(sites.map(\.host))
        setup.activator.serveHosts(sites)
        setup.programs.apply(hosts.filter { AppSite.app(of: $0.host) != nil })
    }

    /// Writes the site replication state to disk in the background, and posts the result to the mailbox.
    func storeSite(_ bytes: [UInt8], _ number: UInt32) {
        let mailbox = setup.mailbox
        setup.fileWriter.save(site: bytes) { isStored in
            mailbox.post(
                .updateSite { isStored ? $0.persistCompleted(number, at: $1) : $0.persistFailed(number, at: $1) })
        }
    }
}

// Control requests for releases.
extension NodeLoop {
    /// Rolls back to an earlier release on all nodes.
    func rollBack(_ name: String?, of host: HostName?, at now: Instant) -> ControlReply {
        if let host { return rollBack(name, forHost: host, at: now) }
        let site = driver.node.snapshot.site
        let target: PublishedRelease
        switch ReleaseLookup.find(name, in: site) {
        case .found(let release): target = release
        case .failed(let reason): return .failure(reason)
        }
        guard target.edition.release != site.current?.release || site.isChanging else {
            return .failure("release \(target.edition) is live already; nothing was changed")
        }
        guard site.nodes.contains(where: { $0.holds(target.edition.release) }) else {
            return .failure(
                "no node that can be reached has the files of release \(target.edition), so the site stays as it is. If a node "
                    + "is off, turn it on and try again")
        }
        var number: UInt64 = 0
        driver.perform(
            driver.node.updateSite(at: now) { replication in
                let (release, actions) = replication.rollBack(to: target, at: now)
                number = release.edition.number
                return actions
            })
        var reply = ControlReply.success(
            (target.isDraft ? "publishing draft \(target.edition)" : "going back to release \(target.edition)")
                + " on all nodes, as release \(number)")
        reply.release = number
        return reply
    }

    /// Removes a release from all nodes, along with the files that no other release uses.
    func removeRelease(_ name: String, of host: HostName?, at now: Instant) -> ControlReply {
        let release: PublishedRelease
        let site = driver.node.snapshot.site
        switch ReleaseLookup.find(name, in: site, of: host) {
        case .found(let found): release = found
        case .failed(let reason): return .failure(reason)
        }
        var isRemoved = false
        driver.perform(
            driver.node.updateSite(at: now) { replication in
                let actions = replication.remove(release.edition.release, of: host, at: now)
                isRemoved = actions != nil
                return actions ?? []
            })
        guard isRemoved else {
            return .failure(
                "release \(release.edition) is live, so it can't be removed. Publish another version of the site first, or go back "
                    + "to an earlier one with `bramble rollback\(host.siteOption)`")
        }
        return .success(
            "\(Self.releaseSubject(of: release.edition.release, in: site.releases(of: host))) removed, with all files that no other release has. Nodes that "
                + "are off remove the files when they come back")
    }
}

extension NodeLoop {
    /// Names a release at the start of a reply. After a rollback, one release has several numbers.
    private static func releaseSubject(of release: ReleaseID, in releases: [PublishedRelease]) -> String {
        let all = releases.filter { $0.edition.release == release }.map(\.edition)
        guard all.count > 1 else { return "release \(all.first.map { "\($0)" } ?? release.short) is" }
        return "releases \(HumanFormat.list(all.map { "\($0)" })) are the same site. They are"
    }
}
