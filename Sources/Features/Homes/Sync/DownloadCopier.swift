internal import ClusterState
internal import Exchange
internal import FeatureKit
internal import HomeRecords
internal import Homes
internal import Membership
internal import NodeCore
internal import Releases
internal import Wire

/// Keeps what has arrived of the `RunningDownloads` on all nodes of the home, so that it outlasts the worker.
struct DownloadCopier: Sendable {
    let context: any FeatureContext

    private static let chunkBytes = UInt32(ObjectMessage.maxBatchSize)

    /// Copies from the worker whenever another node has that role. Runs until the task is cancelled.
    func run() async {
        let (downloads, isWorker) = (LatestValue(RunningDownloads?.none), LatestValue(context.changes.worker.isWorker))
        await withDiscardingTaskGroup { group in
            group.addTask { await context.changes.observeRecords { downloads.publish($0[RunningDownloads.key]) } }
            group.addTask { await context.changes.observeWorker { isWorker.publish(context.changes.worker.isWorker) } }
            await isWorker.run(forEach: { $0 ? nil : true }) { _ in
                await downloads.run(forEach: { $0?.releases }) { await follow($0) }
            }
        }
    }

    /// Copies what the other nodes have of a release. A new worker does this before it asks other homes.
    func catchUp(with release: ReleaseID) async {
        guard let node = context.node.view.node else { return }
        let others = node.members.filter { $0.state == .alive && $0.id != node.session.node && $0.info.canBeWorker }
        let peers = others.compactMap(\.address).map(ReleasePort.address(forGossip:))
        await context.linkHost.exchange?.prefetch(release, chunkBytes: Self.chunkBytes, repeats: false) { peers }
    }

    private func follow(_ releases: [ReleaseID]) async {
        await withDiscardingTaskGroup { group in
            for release in releases {
                group.addTask {
                    await context.linkHost.exchange?.prefetch(release, chunkBytes: Self.chunkBytes, repeats: true) {
                        context.changes.worker.peerAddress.map { [ReleasePort.address(forGossip: $0)] } ?? []
                    }
                }
            }
        }
    }
}
