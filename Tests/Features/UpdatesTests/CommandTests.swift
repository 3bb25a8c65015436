import Testing

@testable import Updates

struct CommandTests {
    @Test("commands that can't work say why")
    func refusals() throws {
        let cluster = try TestCluster(2)
        #expect(throws: UpdateRefusal.nothingRunning) { try cluster.commands.cancel() }
        #expect(throws: UpdateRefusal.nothingToRollBack) { try cluster.rollback() }
        for text in ["1", "0.9"] {
            #expect(throws: UpdateRefusal.nothingToUpdate(try version(text))) { try cluster.update(to: text) }
        }
        try cluster.update()
        try cluster.run(until: .checking)
        #expect(throws: UpdateRefusal.busy(node: "pi1")) { try cluster.update(to: "3") }
        cluster.settle()
        #expect(throws: UpdateRefusal.nothingRunning) { try cluster.commands.cancel() }
    }

    @Test(
        "a cancelled update leaves the old system, and blocks nothing",
        arguments: [RolloutSummary.Step.installing, .soaking])
    func cancel(step: RolloutSummary.Step) throws {
        let cluster = try TestCluster(2)
        try cluster.update()
        try cluster.run(until: step)
        cluster.apply(try cluster.commands.cancel())
        cluster.settle()
        #expect(cluster.versions == ["1", "1"] && cluster.steps == [.idle, .idle])
        #expect(cluster.summary.state == .cancelled && cluster.summary.blocked.isEmpty)
        // The other slot has the newer system now.
        #expect(throws: UpdateRefusal.nothingToRollBack) { try cluster.rollback() }
    }

    @Test("a rollback starts the other slots, and the neighbours with the bad version have no say")
    func rollback() throws {
        let cluster = try TestCluster(3)
        try cluster.update()
        cluster.settle()
        try cluster.rollback()
        let card = try cluster.run(until: .checking)
        cluster.run(for: 1)
        #expect(cluster.cards.map { $0.actions.probes.isEmpty } == cluster.cards.map { $0 !== card })
        cluster.settle()
        #expect(cluster.versions == ["1", "1", "1"] && cluster.summary.state == .finished)
        #expect(cluster.summary.blocked.map(\.cause) == [.rolledBack])
    }

    @Test("a rollback needs no consent when no node can serve anyway")
    func rollbackOfBrokenCluster() throws {
        let cluster = try TestCluster(2)
        try cluster.update()
        cluster.settle()
        for card in cluster.cards { card.member.isHealthy = false }
        try cluster.rollback()
        try cluster.run(until: .checking).member.isHealthy = true
        try cluster.run(until: .done)
        try cluster.run(until: .checking).member.isHealthy = true
        cluster.settle()
        #expect(cluster.versions == ["1", "1"])
    }

    @Test("a rollback that the owner declines leaves the version unblocked")
    func declinedRollback() throws {
        let cluster = try TestCluster(1)
        try cluster.update(allowsDowntime: true)
        cluster.settle()
        try cluster.rollback()
        cluster.settle()
        #expect(cluster.summary.state == .needsConsent)
        cluster.apply(try cluster.commands.cancel())
        #expect(cluster.versions == ["2"] && cluster.summary.blocked.isEmpty)
    }

    @Test("a card that has missed an update is reported once no plan brings it that version")
    func mixedVersions() throws {
        let cluster = try TestCluster(3)
        cluster.cards[2].member.presence = .gone
        try cluster.update()
        try cluster.run(until: .done)
        #expect(cluster.summary.mixedVersions.isEmpty)
        cluster.settle()
        #expect(cluster.versions == ["2", "2", "1"] && cluster.summary.mixedVersions.isEmpty)
        try cluster.update(to: "3")
        cluster.apply(try cluster.commands.cancel())
        #expect(cluster.summary.mixedVersions.isEmpty)
        cluster.cards[2].member.presence = .alive
        cluster.settle()
        #expect(cluster.summary.mixedVersions == [try version("2"): ["pi0", "pi1"], try version("1"): ["pi2"]])
    }

    @Test("many failed updates leave a bounded number of records")
    func boundedRecords() throws {
        let cluster = try TestCluster(2)
        cluster.cards[0].finding = .different("is wrong")
        for number in 2..<30 {
            try cluster.update(to: "\(number)")
            try cluster.run(until: .failed)
        }
        #expect(cluster.summary.blocked.map(\.version.text) == (9..<30).reversed().map(String.init))
    }
}
