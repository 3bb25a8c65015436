internal import ClusterState
internal import FeatureKit
internal import NodeCore
internal import Releases
internal import Wire

extension JobContext: RestoreAccess {
    var servedRelease: String? { daemonState.snapshot.site?.release }
    var hasRunningDownloads: Bool { releaseManager.hasRunningDownloads }

    func adoptLeaseIdentity(_ identity: LANIdentity) {
        mailbox.post(.updateNode { $0.adoptLeaseIdentity(identity, at: $1) })
    }

    func giveUpLostRecords() async -> Bool { await daemonState.recovery?.giveUp() != false }

    func confirmStorage() async -> String? { Acknowledgement(await mailbox.confirmStorage()).failure }

    func idOfChange(_ number: UInt64?) async -> String? {
        let history = SettingsHistory(await settings.store.shared)
        return history.changes.first { $0.stamp.number == number }.map { history.id(of: $0.stamp) }
    }

    func closedPages(of release: ReleaseID, _ host: HostName?, in values: SettingValues, at node: NodeSnapshot)
        -> ClosedPagesReport?
    {
        ClosedRelease.find(release, of: host, in: values).map { ($0.note, $0.refusal(at: node)) }
    }
}
