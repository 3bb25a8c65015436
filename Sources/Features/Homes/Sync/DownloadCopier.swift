internal import ClusterState
internal import Exchange
internal import FeatureKit
internal import Homes
internal import Membership
internal import NodeCore
internal import Releases
internal import Wire

/// Keeps what has arrived of the `RunningDownloads` on all nodes of the home, so that it outlasts the worker.
struct DownloadMirror: Sendable {
    let exchange: Exchange
    let daemonState: DaemonState

    private static let chunkBytes = UInt32(ObjectMessage.maxBatchSize)

    /// Copies from the worker whenever another node has that role. Runs until the task is cancelled.
    func run() async {
        let downloads = LatestValue(RunningDownloads?.none)
        await withDiscardingTaskGroup { group in
            group.addTask { await daemonState.recordFeed.observe { downloads.publish($0[RunningDownloads.key]) } }
            await daemonState.worker.run(forEach: { $0.isWorker ? nil : true }) { _ in
                await downloads.run(forEach: { $0?.releases }) { await follow($0) }
            }
        }
    }

    /// Copies what the other nodes have of a release. A new worker does this before it asks other homes.
    func catchUp(with release: ReleaseID) async {
        guard let node = daemonState.snapshot.node else { return }
        let others = node.members.filter { $0.state == .alive && $0.id != node.session.node && $0.info.canBeWorker }
        let peers = others.compactMap(\.address).map(ReleasePort.address(forGossip:))
        await exchange.mirror(release, chunkBytes: Self.chunkBytes, repeats: false) { peers }
    }

    private func follow(_ releases: [ReleaseID]) async {
        await withDiscardingTaskGroup { group in
            for release in releases {
                group.addTask {
                    await exchange.mirror(release, chunkBytes: Self.chunkBytes, repeats: true) {
                        daemonState.worker.value.peerAddress.map { [ReleasePort.address(forGossip: $0)] } ?? []
                    }
                }
            }
        }
    }
}

extension DaemonState {
    /// Whether a release is arriving from another home. The store may then have objects that no release names yet.
    var hasRunningDownloads: Bool {
        homeLinks.homes?.others.isEmpty == false && snapshot.node?.records[RunningDownloads.key] != nil
    }
}
