internal import ControlAPI
internal import FeatureKit
internal import NodeCore
internal import Publishing
internal import Wire

/// The commands for the sites of virtual hosts.
extension NodeCommands {
    /// Makes a release or draft of a host's site live on all nodes, as soon as they have it.
    func makeLive(_ target: PublishedRelease, of host: HostName) -> ControlReply {
        let site = driver.node.snapshot.site
        guard target.edition.release != site.currentEdition(of: host)?.release else {
            return .failure(
                "release \(target.edition) of \(AppSite.displayName(host)) is live already; nothing was changed")
        }
        guard
            site.nodes.contains(where: { $0.node == driver.node.session.node && $0.hasOnDisk(target.edition.release) })
        else {
            return .failure(
                "this node doesn't have the files of release \(target.edition), so \(AppSite.displayName(host)) stays as it is. Run the "
                    + "command on another node")
        }
        driver.perform(driver.node.updateSite(at: now) { $0.startRollout(target, at: now) })
        let action = target.isDraft ? "publishing draft" : "going back to release"
        return reach.reply("\(action) \(target.edition) of \(AppSite.displayName(host)) on \(reach.nodes)")
    }

    /// Removes a host's own site, so that the host serves the main site again. If `host` stands for an app, removes
    /// the app's program instead.
    func removeSite(of host: HostName) -> ControlReply {
        var isRemoved = false
        driver.perform(
            driver.node.updateSite(at: now) { replication in
                let actions = replication.removeSite(of: host, at: now)
                isRemoved = actions != nil
                return actions ?? []
            })
        if let app = AppSite.app(of: host) {
            return isRemoved
                ? reach.reply(
                    "the program of \(app) is being removed from \(reach.nodes). Its data stays on each of them")
                : Self.unknownHostReply(host)
        }
        return isRemoved
            ? reach.reply("\(host) has no site of its own any more, so its visitors see the main site")
            : Self.unknownHostReply(host)
    }

    static func unknownHostReply(_ host: HostName) -> ControlReply {
        if let app = AppSite.app(of: host) {
            return .failure(
                "nobody has published a program for \(app). `bramble app publish \(app) FOLDER` publishes one")
        }
        return .failure("\(host) has no site of its own. `bramble sites` lists those that have one")
    }
}
