import ClusterState
import Testing
import Wire

@testable import Updates

struct RolloutTests {
    @Test("a node goes through all steps, and has no visitors until it is judged")
    func steps() throws {
        let cluster = try TestCluster(2)
        try cluster.update()
        var seen: [String] = []
        for _ in 0..<200 {
            cluster.run(for: 1)
            let text = "\(cluster.steps[1])" + (cluster.cards[1].actions.isDrained ? ", drained" : "")
            if seen.last != text { seen.append(text) }
        }
        #expect(
            seen == [
                "fetching", "waiting", "draining", "draining, drained", "installing, drained", "restarting, drained",
                "checking, drained", "soaking", "done",
            ])
        cluster.settle()
        #expect(cluster.versions == ["2", "2"])
        #expect(cluster.summary.state == .finished)
        #expect(
            cluster.cards.allSatisfy { !$0.rollout.needsTicks && $0.actions.changes.isEmpty && !$0.actions.isUpdating })
    }

    @Test("a single Pi asks, keeps its visitors while it installs, and judges itself")
    func single() throws {
        let cluster = try TestCluster(1)
        try cluster.update()
        #expect(cluster.summary.state == .needsConsent)
        cluster.settle()
        #expect(cluster.versions == ["1"])
        cluster.apply(try cluster.commands.allowDowntime())
        #expect(try !cluster.run(until: .installing).actions.isDrained)
        let card = try cluster.run(until: .checking)
        cluster.run(for: 1)
        #expect(card.actions.probes.map(\.node) == [card.member.id])
        cluster.settle()
        #expect(cluster.versions == ["2"])
    }

    @Test("a node whose neighbour dies right before the restart serves again, and asks")
    func lastNode() throws {
        let cluster = try TestCluster(2)
        try cluster.update()
        let card = try cluster.run(until: .restarting)
        cluster.cards[0].member.isHealthy = false
        cluster.settle()
        #expect(!card.actions.isDrained && cluster.versions == ["1", "1"])
        cluster.cards[0].member.presence = .gone
        #expect(cluster.summary.reason?.hasPrefix("Too many nodes have gone") == true)
    }

    @Test("a rejection sends the node back and blocks the version, until the owner retries it")
    func rejection() throws {
        let cluster = try TestCluster(3)
        cluster.cards[2].finding = .different("served / with the wrong content")
        try cluster.update()
        cluster.settle()
        #expect(cluster.versions == ["1", "1", "1"])
        #expect(cluster.steps == [.idle, .failed, .idle])
        #expect(cluster.summary.reason == "pi1 served / with the wrong content.")
        let block = try #require(cluster.summary.blocked.first)
        #expect(throws: UpdateRefusal.blocked(block)) { try cluster.update() }

        cluster.cards[2].finding = .same
        try cluster.update(retries: true)
        cluster.settle()
        #expect(cluster.versions == ["2", "2", "2"] && cluster.summary.blocked.isEmpty)
    }

    @Test("an app gets time to start, and one judge's doubt keeps visitors away", arguments: [100, 200])
    func slowApp(seconds: Int) throws {
        let cluster = try TestCluster(3)
        cluster.cards[2].finding = .unavailable("failed the check of the app \"shop\"")
        try cluster.update()
        let card = try cluster.run(until: .checking)
        cluster.run(for: 100)
        #expect(card.actions.isDrained)
        cluster.run(for: seconds - 100)
        cluster.cards[2].finding = .same
        cluster.settle()
        #expect(cluster.summary.state == (seconds == 100 ? .finished : .failed))
    }

    @Test("a power cut in a trial fails it", arguments: [RolloutSummary.Step.checking, .soaking])
    func powerCut(step: RolloutSummary.Step) throws {
        let cluster = try TestCluster(2)
        try cluster.update()
        try cluster.run(until: step).reboot()
        cluster.settle()
        #expect(cluster.versions == ["1", "1"])
        #expect(cluster.summary.blocked.first?.reason.hasSuffix("It crashed, hung or lost power.") == true)
    }

    @Test("a node that had neighbours doesn't judge itself when it finds none")
    func noNeighbours() throws {
        let cluster = try TestCluster(2)
        try cluster.update(allowsDowntime: true)
        try cluster.run(until: .checking)
        cluster.cards[0].member.presence = .gone
        cluster.settle()
        #expect(cluster.versions == ["1", "1"])
        #expect(cluster.summary.reason == "pi1 couldn't reach any other node.")
    }

    @Test("a node that stays away is given up, and the next update doesn't wait for it")
    func lostNode() throws {
        let cluster = try TestCluster(3)
        try cluster.update()
        try cluster.run(until: .checking).member.presence = .gone
        cluster.run(for: 1700, stride: 10)
        #expect(cluster.steps == [.waiting, .restarting, .waiting])
        cluster.settle()
        #expect(cluster.summary.reason?.hasPrefix("pi1 didn't come back") == true)
        try cluster.update(to: "3")
        cluster.settle()
        #expect([cluster.versions[0], cluster.versions[2]] == ["3", "3"])
    }

    @Test("a trial whose record is lost is still judged")
    func lostRecord() throws {
        let cluster = try TestCluster(2)
        try cluster.update()
        let card = try cluster.run(until: .checking)
        cluster.replica.write(nil, to: NodeUpdate.key(card.member.id))
        card.rollout = Rollout()
        cluster.run(for: 1)
        #expect(card.actions.isDrained && cluster.steps[1] == .checking)
        cluster.settle()
        #expect(cluster.versions == ["2", "2"])
    }

    @Test("a card that can't install doesn't block the version or hold up the others")
    func failingCard() throws {
        let cluster = try TestCluster(3)
        var attempts = 0
        cluster.cards[1].error = { task in
            guard case .install = task else { return nil }
            attempts += 1
            return "The card is read-only."
        }
        try cluster.update()
        cluster.settle()
        #expect(cluster.versions == ["2", "1", "2"] && cluster.summary.blocked.isEmpty)
        #expect(cluster.summary.reason == "pi1 will try again. The card is read-only.")
        #expect((2...7).contains(attempts))
    }

    @Test("a confirmation that keeps failing ends the trial, with its error")
    func failingConfirmation() throws {
        let cluster = try TestCluster(2)
        cluster.cards[1].error = { $0 == .confirm ? "No space." : nil }
        try cluster.update()
        cluster.settle()
        #expect(cluster.versions == ["1", "1"])
        #expect(cluster.summary.reason == "pi1 couldn't confirm the system: No space.")
    }

    @Test("other machines are skipped, and a card that was off catches up")
    func others() throws {
        let cluster = try TestCluster(4)
        cluster.cards[1].system = nil
        cluster.cards[2].system = SlotStatus(version: try version("1"), compatible: "other")
        cluster.cards[3].member.presence = .gone
        try cluster.update()
        cluster.settle()
        #expect(cluster.steps == [.done, .skipped, .skipped, .off] && cluster.summary.state == .finished)
        cluster.cards[3].member.presence = .alive
        cluster.settle()
        #expect(cluster.versions == ["2", nil, "1", "2"])
    }

    @Test("a cluster without cards writes no records")
    func noCards() {
        let node = NodeID(high: 0, low: 1)
        var rollout = Rollout()
        let view = RolloutView(
            node: node, members: [], records: SharedRecords(), isSynced: true, worker: node, system: nil)
        #expect(rollout.step(view, at: .zero).changes.isEmpty && !rollout.needsTicks)
    }
}
