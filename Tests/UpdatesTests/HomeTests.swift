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

    @Test("a home waits while another one updates, also one that only follows")
    func waits() throws {
        let cluster = try cluster(beside: { $0.activity = .running }, followsOnly: true)
        try cluster.update()
        cluster.settle()
        #expect(cluster.versions == ["1", "1"] && cluster.summary.reason == "The home \"Attic\" updates first.")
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
        #expect(cluster.summary.reason == (followsOnly ? nil : "In the home \"Attic\": It crashed."))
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
}
