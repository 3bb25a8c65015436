import Testing
import Wire

@testable import ClusterState

@Suite("Changing the cluster's settings")
struct SettingsChangeTests {
    private var network = SettingsNetwork(files: [[:], [:], [:]])

    @Test("a command returns when all nodes have stored the change, also with loss", arguments: [0, 0.4])
    mutating func applied(loss: Double) {
        network.loss = loss
        #expect(
            network.set(portKey, to: "81", on: 0)
                == .applied(number: 1, confirmed: Set([1, 2].map(SettingsNetwork.id))))
        #expect(network.hosts.allSatisfy { $0.disk.values == [portKey: "81"] })
    }

    @Test("nodes that agree send nothing, and set no timer")
    mutating func quiet() {
        network.set(portKey, to: "81", on: 0)
        network.run(for: .seconds(3))
        let sent = network.sentCount
        network.run(for: .seconds(3))
        #expect(network.sentCount == sent && network.hosts.allSatisfy { $0.replica.nextDeadline == nil })
    }

    @Test("changes on both sides of a split survive, and the loser for one setting is in the history")
    mutating func split() {
        network.hosts[2].side = 1
        #expect(network.set(portKey, to: "81", on: 0) == .applied(number: 1, confirmed: [SettingsNetwork.id(1)]))
        network.set(nameKey, to: "x", on: 2)
        network.set(portKey, to: "82", on: 2)
        network.hosts[2].side = 0
        network.run(for: .seconds(1))
        #expect(network.values.allSatisfy { $0 == [portKey: "82", nameKey: "x"] })
        #expect(network.hosts[2].disk.shared.history.contains { $0.differences.first?.after == "81" })
    }

    @Test("one node's objection refuses the change everywhere")
    mutating func refused() {
        network.hosts[2].refuses = "81"
        #expect(network.set(portKey, to: "81", on: 0) == .refused(reason: "n2: invalid"))
        #expect(network.hosts.allSatisfy { $0.disk.shared.history.isEmpty })
    }

    @Test("a change that makes one node worse off is undone on all before the command returns", arguments: [0, 2])
    mutating func undone(failing: Int) {
        network.set(portKey, to: "81", on: 0)
        network.hosts[failing].failsWith = "82"
        #expect(network.set(portKey, to: "82", on: 0) == .undone(reason: "n\(failing): taken"))
        #expect(network.hosts.allSatisfy { $0.disk.values == [portKey: "81"] })
    }

    @Test("a node that was away during a change doesn't undo it")
    mutating func lateProblem() {
        (network.hosts[2].side, network.hosts[2].failsWith) = (1, "82")
        network.set(portKey, to: "82", on: 0)
        network.hosts[2].side = 0
        network.run(for: .seconds(1))
        #expect(network.values.allSatisfy { $0 == [portKey: "82"] })
    }

    @Test("a change that its node can't store reaches no node, also later")
    mutating func notStored() {
        network.hosts[0].isDiskFull = true
        #expect(network.set(portKey, to: "81", on: 0) == .notStored)
        network.hosts[0].isDiskFull = false
        network.run(for: .seconds(3))
        #expect(network.values.allSatisfy { $0.isEmpty })
    }

    @Test("a peer with a full disk doesn't confirm, doesn't serve and hears of no release, until it has room")
    mutating func fullPeer() {
        network.hosts[2].isDiskFull = true
        #expect(network.set(areaKey, to: "{}", on: 0) == .applied(number: 1, confirmed: [SettingsNetwork.id(1)]))
        let admitted = [1, 2].map { network.hosts[0].replica.admitSiteMessage(to: SettingsNetwork.id($0)) }
        #expect(network.holds == [nil, nil, .behind] && admitted == [true, false])
        network.hosts[2].isDiskFull = false
        network.run(for: .seconds(3))
        #expect(network.holds == [nil, nil, nil] && network.values[2] == [areaKey: "{}"])
    }

    @Test("a node that can't get a change of the homes is behind, although the history lacks that change")
    mutating func missedHiddenChange() {
        network.hosts[2].side = 1
        network.set(SettingKey(SettingKey.homesPrefix + ["key"]), to: String(repeating: "0", count: 600), on: 0)
        (network.hosts[2].side, network.hosts[2].losesLongMessages) = (0, true)
        network.run(for: .seconds(3))
        #expect(network.holds == [nil, nil, .behind])
        network.hosts[2].losesLongMessages = false
        network.run(for: .seconds(3))
        #expect(network.holds == [nil, nil, nil] && network.values[2] == network.values[0])
    }

    @Test("an edit of the file is in force at the start, and spreads once the disk has room")
    mutating func startupEdit() {
        let baseline = FileBaseline([portKey: "81"])
        network.hosts[1].disk.startupProposal = SettingsProposal(
            [SettingEdit(portKey, to: "81")], source: .file, baseline: baseline)
        network.hosts[1].isDiskFull = true
        network.restart(1)
        network.run(for: .seconds(1))
        #expect(network.values == [[:], [portKey: "81"], [:]])
        network.hosts[1].isDiskFull = false
        network.run(for: .seconds(3))
        #expect(
            network.hosts.allSatisfy { $0.disk.values == [portKey: "81"] } && network.hosts[1].disk.baseline == baseline
        )
    }

    @Test("of a file's edits that are refused at the start, the protections stay")
    mutating func refusedStartupEdit() {
        let edits = [SettingEdit(portKey, to: "81"), SettingEdit(areaKey, to: "{}")]
        network.hosts[1].disk.startupProposal = SettingsProposal(edits, source: .file)
        network.hosts[1].refuses = "81"
        network.restart(1)
        network.run(for: .seconds(1))
        #expect(network.values.allSatisfy { $0 == [areaKey: "{}"] })
    }

    @Test("a large value arrives over a lossy link in small datagrams, and one over the limit is refused")
    mutating func large() {
        network.loss = 0.2
        let value = String(repeating: "x", count: 30_000)
        network.set(nameKey, to: value, on: 0)
        #expect(network.values.allSatisfy { $0 == [nameKey: value] } && network.maxMessageSize < 1000)
        network.hosts[0].side = 1
        #expect(
            network.set(portKey, to: String(repeating: "x", count: SharedSettings.maxByteCount), on: 0) == .tooLarge)
    }

    @Test("a complete download that is still wanted is repeated only after a delay", arguments: [true, false])
    func repeatedDownload(isIntact: Bool) {
        var downloads = BlobDownloads()
        let blob = Blob([1, 2, 3])
        let wanted = [blob.digest: [SettingsNetwork.id(1)]]
        downloads.setWanted(wanted, at: .zero)
        let received = downloads.receive(isIntact ? blob.bytes : [9], of: blob.digest, index: 0, count: 1, at: .zero)
        downloads.setWanted(wanted, at: .zero)
        #expect(received == (isIntact ? blob : nil))
        #expect(downloads.nextDeadline == Instant.zero.advanced(by: .seconds(1)))
    }

    @Test("nodes restart one at a time, each shortly after the one before it serves again", arguments: [0, 0.4])
    mutating func restarts(loss: Double) {
        network.loss = loss
        for index in 0..<3 { network.hosts[index].replica.setNeedsRestart(true) }
        for index in 0..<3 {
            network.run(for: .seconds(5))
            #expect(network.hosts.map(\.hasRestartTurn) == (0..<3).map { $0 == index })
            network.hosts[index].side = 1
            network.run(for: .seconds(1))
            #expect(network.hosts.count(where: \.hasRestartTurn) == 1)
            network.hosts[index].side = 0
            network.restart(index)
            network.run(for: .milliseconds(1900))
            #expect(network.hosts.allSatisfy { !$0.hasRestartTurn })
        }
    }

    @Test("a node that doesn't return from its restart delays the next one by a minute")
    mutating func lostRestart() {
        for index in 0..<2 { network.hosts[index].replica.setNeedsRestart(true) }
        network.run(for: .seconds(1))
        network.hosts[0].side = 1
        network.run(for: .seconds(59))
        #expect(!network.hosts[1].hasRestartTurn)
        network.run(for: .seconds(2))
        #expect(network.hosts[1].hasRestartTurn)
    }
}
