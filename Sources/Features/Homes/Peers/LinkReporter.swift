internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import HomeRecords
internal import Logging
internal import NodeCore

/// Reports the state of the link to one home in the log and in its shared record. It writes only when the record differs.
final class LinkReporter: Sendable {
    private let context: LinkContext
    private let home: HomeID
    private let isReachable = LatestValue(false)
    private let problem = LatestValue("")

    /// A link that is back within this time, as after a takeover, doesn't count as interrupted.
    private static let gracePeriod = Duration.seconds(3)
    /// The minimum time between two writes of a reason that this outage has had before. Failures often alternate.
    private static let problemInterval = Duration.seconds(600)
    /// How many different reasons of one outage are written at once.
    private static let maxProblemCount = 8
    /// How often the record is compared with the state of the link.
    private static let reconcileInterval = Duration.seconds(5)

    init(_ context: LinkContext, home: HomeID) { (self.context, self.home) = (context, home) }

    /// The addresses that the home has reported or has come from.
    var knownAddresses: [HomeAddress] { record.map { $0.reportedAddresses + $0.seenAddresses } ?? [] }

    private var record: HomeLinkRecord? { context.view.node?.records[.link(to: home)] }

    func setReachable(_ isReachable: Bool) {
        problem.publish("")
        self.isReachable.publish(isReachable)
    }

    /// Sets why the link doesn't come up.
    func setProblem(_ text: String) { if !isReachable.value { problem.publish(text) } }

    /// Records where the home can be dialed. Earlier addresses stay until there are new ones.
    func setAddresses(reported: [HomeAddress], seen: HomeAddress?) {
        update { record in
            // Only IP addresses are kept, which also keeps the record small.
            if !reported.isEmpty { record.reportedAddresses = reported.filter { $0.ip != nil } }
            if let seen { record.seenAddresses = [seen] }
        }
    }

    /// Runs until the task is cancelled.
    func run() async {
        await isReachable.run(forEach: { $0 }) { [self] isReachable in
            if !isReachable { guard await sleepUnlessCancelled(Self.gracePeriod) else { return } }
            guard let name = context.links.linked?.other(home)?.name else { return }
            let time = SettingsProposal.now
            if isReachable || record?.isReachable != false {
                context.logger.notice("the link to the home \"\(name)\" is \(isReachable ? "up" : "down")")
            }
            if (record?.isReachable == true) != isReachable { recordEvent(isReachable: isReachable, homeName: name) }
            update { record in
                guard record.isReachable != isReachable || record.since == 0 else { return }
                (record.isReachable, record.since, record.problem) = (isReachable, time, "")
            }
            await withDiscardingTaskGroup { group in
                if !isReachable { group.addTask { await self.reportProblems(homeName: name) } }
                await reconcileRecord(isReachable: isReachable, since: time, homeName: name)
            }
        }
    }

    /// Deletes the records of homes that are no longer linked.
    static func removeRecords(exceptOf linked: LinkedHomes, _ context: LinkContext) {
        let ids = Set(linked.list.active.map { "\($0.id)" })
        context.daemon.changes.post { replica in
            for key in replica.records.values(of: HomeLinkRecord.self).keys where !ids.contains(key.id) {
                replica.write(nil, to: key)
            }
            for key in replica.records.values(of: HomeRelease.self).keys where !ids.contains(key.id) {
                replica.write(nil, to: key)
            }
        }
    }

    /// Reports why the link is down, until the task is cancelled.
    private func reportProblems(homeName name: String) async {
        var (seen, last) = (Set<String>(), ContinuousClock.now)
        for await text in problem.values() where !text.isEmpty {
            // A new reason shows at once, because it may be the result of the owner's fix.
            if seen.count >= Self.maxProblemCount || !seen.insert(text).inserted {
                while problem.value == text, last.duration(to: .now) < Self.problemInterval {
                    guard await sleepUnlessCancelled(.seconds(1)) else { return }
                }
                guard problem.value == text else { continue }
            }
            last = .now
            context.logger.notice("no link to \"\(name)\". \(text)")
            update { if !$0.isReachable { $0.problem = text } }
        }
    }

    /// Rewrites the record whenever it contradicts the link, until the task is cancelled. A former worker keeps writing
    /// while it is partitioned from the cluster, and its version can win when it rejoins.
    private func reconcileRecord(isReachable: Bool, since time: UInt64, homeName: String) async {
        while await sleepUnlessCancelled(Self.reconcileInterval) {
            guard record?.isReachable == !isReachable else { continue }
            recordEvent(isReachable: isReachable, homeName: homeName)
            let text = isReachable ? "" : problem.value
            update { ($0.isReachable, $0.since, $0.problem) = (isReachable, time, text) }
        }
    }

    private func recordEvent(isReachable: Bool, homeName: String) {
        let text = "The link to \"\(homeName)\" is \(isReachable ? "up" : "down")."
        context.daemon.events.record(.home, text, level: isReachable ? .info : .warning)
    }

    private func update(_ change: @escaping @Sendable (inout HomeLinkRecord) -> Void) {
        let key = RecordKey.link(to: home)
        context.daemon.changes.post { replica in
            let old = replica.records[key] ?? HomeLinkRecord(isReachable: false, since: 0)
            var new = old
            change(&new)
            if new != old { replica.write(new, to: key) }
        }
    }
}
