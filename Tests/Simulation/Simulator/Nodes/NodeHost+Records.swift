import ClusterState
import Membership
import NodeCore
import Publishing
import Releases
import Wire

/// Hosted sites, tokens, and the recovery of lost records.
extension NodeHost {
    var work: WorkObservation? { commands.observation }

    mutating func setWallClock(_ milliseconds: UInt64) {
        if flawInjector.flaw != .ignoresWallClock { node.setWallClock(milliseconds) }
    }

    mutating func finishEvent(at now: Instant) { commands.update(from: node, at: now) }

    /// Simulates `bramble publish` for a hosted site.
    mutating func publish(_ release: ReleaseID, as host: HostName, at now: Instant) -> [HostAction] {
        guard !store.isFull, node.site.loss == nil else { return [] }
        commands.begin(Work(subject: .site(host), value: release.description))
        var new = makeEntry(of: release)
        new.site = host
        return store.add(release) + execute(node.updateSite(at: now) { $0.startRollout(new, at: now) }, at: now)
    }

    /// Simulates `bramble sites remove`. Does nothing unless this host knows the site.
    mutating func removeSite(_ host: HostName, at now: Instant) -> [HostAction] {
        guard commands.observation.value(of: .site(host)) != nil else { return [] }
        commands.begin(Work(subject: .site(host), value: nil))
        return execute(node.updateSite(at: now) { $0.removeSite(of: host, at: now) ?? [] }, at: now)
    }

    /// Creates a token, whose name and secret follow from the number.
    mutating func addToken(_ number: UInt64, at now: Instant) -> [HostAction] {
        let secret = sampleRelease(number)
        guard let token = UploadToken(name: "t\(number)", time: 0, digest: secret.bytes) else { return [] }
        commands.begin(Work(subject: .token(token.name), value: token.name))
        return execute(node.updateRecords(at: now) { _ = $0.add(token) }, at: now)
    }

    /// Revokes the first token that this host knows.
    mutating func revokeToken(at now: Instant) -> [HostAction] {
        guard let name = node.records.tokens.first?.name else { return [] }
        commands.begin(Work(subject: .token(name), value: nil))
        return execute(node.updateRecords(at: now) { _ = $0.revokeToken(named: name) }, at: now)
    }

    /// Ends the loss of the records once a serving peer has the same ones, as the daemon's `RecoveryJob` does.
    mutating func recoverRecords(at now: Instant) -> [HostAction] {
        guard node.siteAccess == .recordsLost, let loss = node.site.loss, !node.site.replica.hasUnsyncedPeers else {
            return []
        }
        let serving = node.snapshot.members.filter { $0.state == .alive && $0.info.isServing }.map(\.id)
        let sources = serving.filter(node.site.replica.peerIDs.contains)
        return loss.isOver(node.site.report, sources: sources, hasLinkedHome: false) ? endRecordLoss(at: now) : []
    }

    /// Goes on with the present records if they are stored, as after `bramble config confirm`.
    mutating func endRecordLoss(at now: Instant) -> [HostAction] {
        guard node.site.loss != nil, node.site.isPersisted, !store.isFull else { return [] }
        return [.store("loss", []), .trace("goes on with its present records")]
            + execute(node.updateSite(at: now) { $0.endLoss(at: now) }, at: now)
    }

    /// Applies the flaws that delete releases.
    mutating func applyReleaseFlaws(at now: Instant) -> [HostAction] {
        if flawInjector.flaw == .dropsLosers, let loser = node.site.releaseList.lostRelease?.edition.release {
            return execute(node.updateSite(at: now) { $0.remove(loser, at: now) ?? [] }, at: now)
        }
        guard flawInjector.flaw == .removesUnseenReleases,
            let host = node.site.report.hosts.first(where: \.hasSurvivedRemoval)?.site
        else { return [] }
        return execute(node.updateSite(at: now) { $0.removeSite(of: host, at: now) ?? [] }, at: now)
    }
}
