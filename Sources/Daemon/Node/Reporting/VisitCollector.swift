internal import ControlAPI
internal import Exchange
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Outside
internal import WebServer
internal import Wire

/// Aggregates the last day's visit statistics from all nodes.
struct VisitCollector: Job {
    /// The character that encodes 0 in a sketch: the registers from which the number of unique visitors is estimated.
    private static let sketchZero = UInt8(ascii: "0")
    /// How long to wait for each peer.
    private static let timeout = Duration.seconds(4)

    let daemonState: DaemonState

    var stopStage: StopStage { .afterNode }

    var handlers: [OperationHandler] { [.init(GetVisits.self) { _ in await Self.report(daemonState) }] }

    private static func report(_ daemonState: DaemonState) async -> VisitReport {
        guard let node = daemonState.snapshot.node, let exchange = daemonState.exchange.value else {
            return VisitReport([])
        }
        let others = node.members.filter { $0.id != node.session.node && $0.state.isPresent }
        let responses = await withTaskGroup(of: (Int, VisitCounts?).self) { group in
            for (index, member) in others.enumerated() {
                guard let address = member.address else { continue }
                let peer = Peer(node: member.id, address: ReleasePort.address(forGossip: address))
                group.addTask { (index, await query(peer, exchange)) }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
        let localName = node.members.first { $0.id == node.session.node }?.info.name ?? ""
        let countsByNode =
            [(name: localName, counts: Optional(localCounts(daemonState)))]
            + others.enumerated().map { index, member in (name: member.info.name, counts: responses[index] ?? nil) }
        return VisitReport(countsByNode, visitors: uniqueVisitors(of: countsByNode.compactMap(\.counts)))
    }

    /// Estimates the unique visitors across these nodes; nil if a node sent no sketch.
    private static func uniqueVisitors(of counts: [VisitCounts]) -> Int? {
        let sketches = counts.compactMap { $0.sketch.map { $0.utf8.map { $0 &- sketchZero } } }
        return sketches.count == counts.count ? VisitSummary.estimateVisitors(from: sketches) : nil
    }

    /// Fetches a peer's counts; nil on failure or timeout.
    private static func query(_ peer: Peer, _ exchange: Exchange) async -> VisitCounts? {
        let response = try? await Timeout.run(timeout) { await exchange.fetchVisitStatistics(from: peer) }.get()
        return response.flatMap { try? JSONCoding.decode(VisitCounts.self, from: $0) }
    }

    /// Returns this node's counts as JSON, the response to a peer's query.
    static func encodedCounts(_ daemonState: DaemonState) -> [UInt8] {
        (try? JSONCoding.encode(localCounts(daemonState))) ?? []
    }

    private static func localCounts(_ daemonState: DaemonState) -> VisitCounts {
        let summary = daemonState.visits.summary
        let uptime = daemonState.snapshot.node?.startedAt.duration(to: MonotonicClock.now()) ?? .zero
        var counts = VisitCounts(
            seconds: UInt64(max(0, min(uptime, .seconds(86400)).components.seconds)), pageViews: summary.pageViews,
            notFoundCount: summary.notFoundCount, visitors: summary.visitors,
            hasUnidentifiedVisitors: summary.hasUnidentifiedVisitors,
            pages: entries(summary.pages), notFoundPaths: entries(summary.notFoundPaths),
            referrers: entries(summary.referrers))
        counts.sketch = String(decoding: summary.sketch.map { $0 &+ sketchZero }, as: UTF8.self)
        return counts
    }

    private static func entries(_ entries: [VisitSummary.Entry]) -> [VisitCounts.Entry] {
        entries.map { VisitCounts.Entry(name: $0.name, count: $0.count) }
    }
}
