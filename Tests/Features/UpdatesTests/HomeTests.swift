import ClusterState
import Testing

@testable import Updates

struct HomeTests {
    private func cluster(
        beside change: (inout HomeReport) throws -> Void, isReachable: Bool = true, followsOnly: Bool = false
    ) throws -> TestCluster {
        var report = HomeReport()
        try change(&report)
        let cluster = try TestCluster(2)
        cluster.otherHomes = [
            .init(id: 9, name: "Attic", report: report, isReachable: isReachable, followsOnly: followsOnly)
        ]
        return cluster
    }

    /// The homes as this one sees them, if its only link is to a hub that has this report from the attic.
    private func throughHub(_ change: (inout HomeReport) throws -> Void, isReachable: Bool = true) throws
        -> [HomeReports
        .Other]
    {
        var report = HomeReport()
        try change(&report)
        let hub = HomeReports(
            id: 7, own: nil, others: [.init(id: 9, name: "Attic", report: report, isReachable: isReachable)])
        #expect(hub.report(for: 9) == HomeReport())
        return [
            .init(id: 7, name: "Hub", report: try HomeReport(decoding: hub.report(for: 5).encoded), isReachable: true),
            .init(id: 9, name: "Attic", report: HomeReport(), isReachable: false),
        ]
    }

    @Test("a home without a link to another waits for it, and learns how its update ended", arguments: [false, true])
    func relayed(hasFailed: Bool) throws {
        let cluster = try TestCluster(2)
        cluster.otherHomes = try throughHub { ($0.activity, $0.installing) = (.running, try version("2")) }
        try cluster.update()
        cluster.settle()
        #expect(cluster.versions == ["1", "1"] && cluster.summary.reason == "\"Attic\" updates first.")
        let block = BlockedVersion(try version("2"), cause: .failed, reason: "It crashed.")
        cluster.otherHomes = try throughHub { $0.blocked = hasFailed ? [block] : [] }
        cluster.settle()
        #expect(cluster.versions == (hasFailed ? ["1", "1"] : ["2", "2"]))
        #expect(cluster.summary.state == (hasFailed ? .failed : .finished))
    }

    @Test("the hub's current report replaces an old one from a link that has broken")
    func relayedAfterBreak() throws {
        var old = HomeReport()
        (old.activity, old.installing) = (.running, try version("2"))
        let cluster = try TestCluster(2)
        cluster.otherHomes = try throughHub { _ in }
        cluster.otherHomes[1] = .init(id: 9, name: "Attic", report: old, isReachable: false)
        try cluster.update()
        cluster.settle()
        #expect(cluster.versions == ["2", "2"])
    }

    @Test("a home that the hub has lost during its update blocks that version")
    func relayedLoss() throws {
        let cluster = try TestCluster(2)
        cluster.otherHomes = try throughHub(
            { ($0.activity, $0.installing) = (.running, try version("2")) }, isReachable: false)
        try cluster.update()
        cluster.settle()
        #expect(cluster.summary.reason == "\"Attic\" went offline while it installed this version.")
    }

    @Test("a home waits while another one updates, also one that only follows")
    func waits() throws {
        let cluster = try cluster(beside: { $0.activity = .running }, followsOnly: true)
        try cluster.update()
        cluster.settle()
        #expect(cluster.versions == ["1", "1"] && cluster.summary.reason == "\"Attic\" updates first.")
        cluster.otherHomes = [.init(id: 9, name: "Attic", report: HomeReport(), isReachable: true)]
        cluster.settle()
        #expect(cluster.versions == ["2", "2"])
        #expect(cluster.homeReport?.finished == (try bundle("2")))
    }

    @Test(
        "a version that has failed in a full home isn't started, unless the owner retries it", arguments: [false, true])
    func blocked(followsOnly: Bool) throws {
        let block = BlockedVersion(try version("2"), cause: .failed, reason: "It crashed.")
        let cluster = try cluster(beside: { $0.blocked = [block] }, followsOnly: followsOnly)
        try cluster.update()
        cluster.settle()
        #expect(cluster.summary.reason == (followsOnly ? nil : "In \"Attic\": It crashed."))
        #expect(cluster.homeReport?.blocked ?? [] == [])
        if !followsOnly { try cluster.update(retries: true) }
        cluster.settle()
        #expect(cluster.versions == ["2", "2"])
    }

    @Test("a home that has lost its quorum keeps the others waiting, because a missing node may be in a trial")
    func noQuorum() throws {
        let cluster = try cluster(beside: { _ in })
        try cluster.update(allowsDowntime: true)
        try cluster.run(until: .installing)
        cluster.cards[0].member.presence = .gone
        cluster.settle()
        #expect(cluster.versions == ["1", "1"] && cluster.homeReport?.activity == .running)
    }

    @Test("a home that disappears during its update blocks only that version", arguments: ["2", "3"])
    func lostHome(text: String) throws {
        let cluster = try cluster(
            beside: { ($0.activity, $0.installing) = (.running, try version("2")) }, isReachable: false)
        try cluster.update(to: text)
        cluster.settle()
        #expect(cluster.versions == (text == "2" ? ["1", "1"] : ["3", "3"]))
        #expect(cluster.summary.state == (text == "2" ? .failed : .finished))
    }

    @Test(
        "a home follows the finished update of a full home, and not again after a rollback", arguments: [false, true])
    func follows(followsOnly: Bool) throws {
        let cluster = try cluster(beside: { $0.finished = try bundle("2") }, followsOnly: followsOnly)
        cluster.settle()
        #expect(cluster.versions == (followsOnly ? ["1", "1"] : ["2", "2"]))
        if !followsOnly { try cluster.rollback() }
        cluster.settle()
        #expect(cluster.versions == ["1", "1"])
    }

    @Test("the last node in service follows without consent only if it is alone, and in its window", arguments: [1, 2])
    func followsUnattended(count: Int) throws {
        let cluster = try TestCluster(count)
        for card in cluster.cards.dropFirst() { card.member.presence = .gone }
        var report = HomeReport()
        report.finished = try bundle("2")
        cluster.otherHomes = [.init(id: 9, name: "Attic", report: report, isReachable: true)]
        cluster.settle()
        #expect(cluster.summary.state == .needsConsent)
        cluster.mayInstallUnattended = true
        cluster.settle()
        #expect(cluster.summary.state == (count == 1 ? .finished : .needsConsent))
        // The owner's own command still asks.
        try cluster.update(to: "3")
        cluster.settle()
        #expect(cluster.summary.state == .needsConsent)
    }

    @Test("a plan that follows another home loses against an earlier command that its node has missed")
    func followingIsLogical() throws {
        let (owner, outdated) = (try TestCluster(2), try cluster(beside: { $0.finished = try bundle("2") }))
        owner.replica.clock.milliseconds = 1_800_000_000_000
        outdated.replica.clock.milliseconds = 1_900_000_000_000
        try owner.update(to: "3")
        outdated.run(for: 5)
        var records = outdated.replica.records
        #expect(records[UpdatePlan.key]?.version.text == "2")
        for record in owner.replica.records.all { records.merge(record) }
        #expect(records[UpdatePlan.key]?.version.text == "3")
        #expect(outdated.replica.clock.milliseconds == 1_900_000_000_000)
    }
}
