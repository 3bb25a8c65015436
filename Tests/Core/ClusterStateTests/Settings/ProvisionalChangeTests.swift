import Testing

@testable import ClusterState

@Suite("Changes that are undone unless they are kept")
struct ProvisionalChangeTests {
    private var network = SettingsNetwork(files: Array(repeating: [portKey: "80"], count: 3))

    private var ports: [String?] { network.values.map { $0[portKey] } }
    private var waiting: [Int] { network.hosts.map(\.replica.store.shared.provisionalChanges.count) }

    private mutating func change(to port: String) throws -> ProvisionalChange {
        network.run(for: .seconds(10))
        let edits = [SettingEdit(portKey, to: port), ProvisionalChange.marker(author: "n0", seconds: 60)]
        _ = network.submit(SettingsProposal(edits, source: .command), on: 0)
        return try #require(network.hosts[1].replica.store.shared.provisionalChanges.first)
    }

    private mutating func keep(_ change: ProvisionalChange, on index: Int) {
        var proposal = SettingsProposal([], source: .command)
        proposal.keptChange = change
        _ = network.submit(proposal, on: index)
    }

    private mutating func expire(_ change: ProvisionalChange, on indices: Int...) {
        for index in indices { network.hosts[index].replica.expire(change) }
        network.run(for: .seconds(10))
    }

    @Test("all nodes undo it, and the history has it once")
    mutating func undoneOnce() throws {
        let change = try change(to: "81")
        #expect(change.seconds == 60 && change.change.differences.map(\.key) == [portKey] && waiting == [1, 1, 1])
        let count = network.hosts[0].replica.store.shared.history.count
        expire(change, on: 0, 1, 2)
        #expect(ports == ["80", "80", "80"] && waiting == [0, 0, 0])
        let history = network.hosts[0].replica.store.shared.history
        #expect(history.count == count && history[0].undoReason?.hasSuffix("within 60 s") == true)
    }

    @Test("a node still has it after a restart, and the next change waits too")
    mutating func restartAndRepeat() throws {
        let first = try change(to: "81")
        network.restart(2)
        #expect(waiting == [1, 1, 1])
        expire(first, on: 2)
        let second = try change(to: "82")
        expire(first, on: 1)
        #expect(ports == ["82", "82", "82"])
        expire(second, on: 1)
        #expect(ports == ["80", "80", "80"])
    }

    @Test("a kept change stays, even if a node that was cut off has undone it")
    mutating func keptDuringSplit() throws {
        let change = try change(to: "81")
        network.hosts[0].side = 1
        keep(change, on: 1)
        expire(change, on: 0, 1, 2)
        #expect(ports == ["80", "81", "81"])
        network.hosts[0].side = 0
        network.run(for: .seconds(10))
        #expect(ports == ["81", "81", "81"] && waiting == [0, 0, 0])
        #expect(network.hosts[0].replica.store.shared.effectiveHistory[0].undoReason == nil)
    }

    @Test("neither the undo nor keeping overwrites a later change")
    mutating func laterChange() throws {
        let change = try change(to: "81")
        _ = network.set(portKey, to: "82", on: 2)
        #expect(waiting == [0, 0, 0])
        expire(change, on: 0)
        keep(change, on: 1)
        #expect(ports == ["82", "82", "82"])
    }
}
