internal import ClusterState
internal import FeatureKit
internal import Logging
internal import Membership
internal import NodeCore
internal import Outside
internal import Settings

/// Removes the TXT values of DNS-01 challenges when their order has ended, whichever node added them.
struct ChallengeRecordCleaner: Job {
    let context: any FeatureContext
    var stopStage: StopStage { .afterNode }

    private static let pollInterval = Duration.seconds(1)
    private static let maxBackoff = Duration.seconds(3600)

    /// Works until the task is cancelled. It has no timer while no value is listed.
    func run() async {
        let hasEntries = LatestValue(false)
        await withDiscardingTaskGroup { group in
            group.addTask {
                await context.changes.observeRecords { hasEntries.publish($0[ChallengeRecords.key] != nil) }
            }
            await hasEntries.run(forEach: { $0 ? true : nil }) { _ in
                var delay = Self.pollInterval
                while await sleepUnlessCancelled(delay) {
                    delay = await removeUnused() ? Self.pollInterval : min(delay * 4, Self.maxBackoff)
                }
            }
        }
    }

    /// Returns false if a removal has to be retried.
    private func removeUnused() async -> Bool {
        let view = context.node.view
        guard let node = view.node, node.workRank(among: \.canBeWorker) == 0 else { return true }
        // An order for other names is never completed.
        let desired = CertificateSource(view.configuration.https, own: context.service.ownCertificates)
            .desiredCertificate
        let order = node.records.issuance.order.flatMap { $0.spec == desired ? $0 : nil }
        let unused = node.records[ChallengeRecords.key]?.unused(by: order) ?? []
        guard !unused.isEmpty else { return true }
        let provider = view.configuration.ingress.makeTXTProvider()
        var isComplete = true
        for (name, entries) in Dictionary(grouping: unused, by: \.name) {
            do throws(DNSProviderError) {
                guard let provider else { throw .refused("there is no provider under [dns] anymore") }
                let ttl = max(1, provider.capabilities.minTTL)
                try await provider.updateTXT(named: name, removing: entries.map(\.value), ttl: ttl)
            } catch {
                guard error.isRefusal else {
                    isComplete = false
                    continue
                }
                context.logger.warning(
                    "a TXT value at \(name) may be left over: \(error). It does no harm, and you can delete it")
            }
            await context.node.update {
                $0.updateChallengeRecords { $0.remove(entries) }
            } until: {
                $0[ChallengeRecords.key]?.entries.contains(where: entries.contains) != true
            }
        }
        return isComplete
    }
}
