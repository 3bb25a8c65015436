internal import ClusterState
internal import FeatureKit
internal import HomeRecords
internal import JobCoordination
internal import Updates
internal import Wire

/// Exchanges `HomeReport`s with the linked homes, and keeps the last one of each home in the shared records.
///
/// Nothing is sent or stored before the first update in any home.
struct UpdateHomes: Sendable {
    private static let requestKind = LinkRequestKind(rawValue: 5)

    private let context: any FeatureContext
    private var links: any HomeMessaging { context.links }

    init(_ context: any FeatureContext) {
        self.context = context
        links.onRequest(Self.requestKind) { [self] home, bytes in
            await receive(bytes, from: home) ? [1] : []
        }
        links.whileLinked { [self] home in await sendReports(to: home) }
    }

    /// The keys of the stored reports.
    var stateKeys: [String] { context.homes.linked.map { ([$0.own] + $0.others).map { Self.key($0.id) } } ?? [] }

    /// Returns the reports; nil if no other home is linked.
    func reports(in records: SharedRecords) -> HomeReports? {
        guard let homes = context.homes.linked, !homes.others.isEmpty else { return nil }
        func report(_ home: Home) -> HomeReport? {
            records.jobState(Self.key(home.id)).flatMap { try? HomeReport(decoding: $0) }
        }
        let others = homes.others.map { home in
            HomeReports.Other(
                id: home.id.value, name: home.name, report: report(home) ?? HomeReport(),
                isReachable: records[.link(to: home.id)]?.isReachable == true, followsOnly: home.followsOnly)
        }
        return HomeReports(id: homes.own.id.value, own: report(homes.own), others: others)
    }

    /// Stores this home's report. Doesn't block.
    func store(own report: HomeReport) {
        guard let id = context.homes.linked?.own.id else { return }
        let (key, bytes) = (RecordKey<JobState>(Self.key(id)), report.encoded)
        context.changes.post {
            if $0.records[key]?.bytes != bytes { $0.write(JobState(bytes, after: $0.records[key]), to: key) }
        }
    }

    private static func key(_ home: HomeID) -> String { "update \(home)" }

    /// Returns whether the report is stored.
    private func receive(_ bytes: [UInt8], from home: Home) async -> Bool {
        guard (try? HomeReport(decoding: bytes)) != nil else { return false }
        return await context.node.setState(bytes, for: Self.key(home.id))
    }

    /// Sends this home's report now and after each change, until the link ends.
    private func sendReports(to home: Home) async {
        let own = LatestValue<[UInt8]?>(nil)
        await withDiscardingTaskGroup { group in
            group.addTask {
                await context.changes.observeRecords { records in
                    guard stateKeys.contains(where: { records.jobState($0) != nil }) else { return }
                    own.publish(reports(in: records)?.report(for: home.id.value).encoded)
                }
            }
            for await _ in own.values() {
                // An older version refuses every request.
                var backoff = Backoff(from: .seconds(5), to: .seconds(600))
                while let bytes = own.value,
                    (try? await links.request(Self.requestKind, bytes, to: home.id)) != [1],
                    await sleepUnlessCancelled(backoff.next())
                {}
            }
        }
    }
}
