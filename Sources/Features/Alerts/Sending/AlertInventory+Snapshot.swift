internal import Alerting
internal import ClusterState
internal import FeatureKit
internal import HomeRecords
internal import JobCoordination
internal import NodeCore
internal import Settings

extension AlertInventory {
    /// Lists the subjects that the cluster has now.
    init(_ configuration: Configuration, _ node: NodeSnapshot, homes: LinkedHomes?, jobs: [any Job]) {
        self.init()
        let records = node.records
        let isWorkElsewhere = records[WorkingHome.key].flatMap { homes?.other($0.home) } != nil
        add(node.members, unseen: node.unseenPeers, records: records)
        add(.app, configuration.programs.map(\.name))
        for job in jobs {
            for (kind, names) in job.alertSubjects(in: configuration) {
                add(kind, names, isReportedElsewhere: job.scope == .allHomes && isWorkElsewhere)
            }
        }
        guard let homes, !homes.own.isRemoved else { return }
        add(
            homes.list.active.map { home in
                let isLinked = records[.link(to: home.id)]?.isReachable == true
                return ObservedHome(
                    id: "\(home.id)", name: home.name, isOwn: home.id == homes.own.id,
                    isReachable: isLinked || records[.release(of: home.id)]?.relay != nil,
                    sendsAlerts: home.getsCredentials)
            })
    }
}
