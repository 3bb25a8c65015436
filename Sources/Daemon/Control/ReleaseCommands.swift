internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// The commands that roll back, remove or preview releases.
extension NodeCommands {
    /// Rolls back to an earlier release on all nodes. A nil `name` selects the previous one, a nil `host` the main
    /// site.
    func rollBack(_ name: String?, of host: HostName?) throws -> ControlReply {
        let node = driver.node.snapshot
        if let reason = node.lossRefusal { return .failure(reason) }
        if let host, !node.site.hosts.contains(where: { $0.site == host }) { return Self.unknownHostReply(host) }
        let target = try ReleaseLookup.find(name, in: node.site, of: host)
        let closed = ClosedRelease.find(target.edition.release, of: host, in: node.settings.values)
        if let reason = closed?.refusal(at: node) { return .failure(reason) }
        var reply = host.map { makeLive(target, of: $0) } ?? makeLive(target)
        if let closed, reply.ok {
            reply.message = reply.message.map { "\($0.escapedWithPeriod) \(closed.note)" }
        }
        return reply
    }

    private func makeLive(_ target: PublishedRelease) -> ControlReply {
        let site = driver.node.snapshot.site
        guard target.edition.release != site.current?.release || site.isChanging else {
            return .failure("release \(target.edition) is live already; nothing was changed")
        }
        guard site.nodes.contains(where: { $0.hasOnDisk(target.edition.release) }) else {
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
        var reply = reach.reply(
            (target.isDraft ? "publishing draft \(target.edition)" : "going back to release \(target.edition)")
                + " on \(reach.nodes), as release \(number)")
        reply.release = number
        return reply
    }

    /// Removes a release from all nodes, along with the files that no other release uses.
    func removeRelease(_ name: String, of host: HostName?) throws -> ControlReply {
        let site = driver.node.snapshot.site
        let release = try ReleaseLookup.find(name, in: site, of: host)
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
        return reach.reply(
            "\(Self.releaseSubject(of: release.edition.release, in: site.releases(of: host))) removed, with all files "
                + "that no other release has")
    }

    /// Returns the URL of a draft's preview, below the site's URL `base`.
    func draftURL(_ name: String, of host: HostName?, base: String) throws -> ControlReply {
        let release = try ReleaseLookup.find(name, in: driver.node.snapshot.site, of: host)
        guard let key = release.draftKey else {
            return .failure("release \(release.edition) isn't a draft, so it has no preview")
        }
        return .success("\(base)/.bramble/draft/\(key)")
    }

    /// Names a release at the start of a reply. After a rollback, one release has several numbers.
    private static func releaseSubject(of release: ReleaseID, in releases: [PublishedRelease]) -> String {
        let editions = releases.filter { $0.edition.release == release }.map(\.edition)
        guard editions.count > 1 else { return "release \(editions.first.map { "\($0)" } ?? release.short) is" }
        return "releases \(HumanFormat.list(editions.map { "\($0)" })) are the same site. They are"
    }
}
