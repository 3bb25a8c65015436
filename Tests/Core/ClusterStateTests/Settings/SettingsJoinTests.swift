import Testing
import Wire

@testable import ClusterState

@Suite("The settings of nodes that join, return or are upgraded")
struct SettingsJoinTests {
    private let own = [portKey: "own", nameKey: "own", areaKey: "{}"]

    @Test(
        "what a node's own values fill in depends on how it joins, and the others go to the history",
        arguments: [
            (.firstFile, [nameKey, areaKey]), (.upgrade, [nameKey, areaKey]), (.damaged, [nameKey, areaKey]),
            (.newKey, [areaKey]), (.admitted, []),
        ] as [(SettingsStore.OfferKind, [SettingKey])])
    func offers(_ kind: SettingsStore.OfferKind, fills: [SettingKey]) {
        var network = SettingsNetwork(files: [[:], [:]])
        network.set(portKey, to: "81", on: 0)
        network.add(.offering(own, as: kind))
        network.step()
        #expect(network.holds[2] == .syncing)
        network.run(for: .seconds(1))
        let expected = own.filter { fills.contains($0.key) }.applying([SettingEdit(portKey, to: "81")])
        #expect(network.values.allSatisfy { $0 == expected } && network.holds == [nil, nil, nil])
        let replaced = network.hosts[0].disk.shared.history.first { $0.stamp.source == .join }
        #expect(replaced?.differences.contains { $0.key == portKey && $0.before == "own" } == true)
    }

    @Test("a node that starts waits for the settings of a serving peer with another origin")
    func otherOrigin() {
        var network = SettingsNetwork(files: [[portKey: "81"]])
        network.set(nameKey, to: "a", on: 0)
        network.hosts[0].replica.keyFingerprint = 2
        network.add(.offering([:]), key: 2, side: 1)
        network.set(portKey, to: "82", on: 1)
        #expect(network.hosts.map(\.disk.lineage.origin) == [1, 2])
        (network.hosts[1].replica.hasServed, network.hosts[1].side) = (true, 0)
        network.restart(0, key: 2)
        for _ in 0..<1500 {
            network.step()
            guard network.holds[0] == .syncing else { break }
        }
        #expect(network.holds[0] == nil && network.values[0][portKey] == "82")
    }

    @Test("an old file brings back nothing that a person has removed")
    func oldFile() {
        var network = SettingsNetwork(files: [own, [:]])
        for key in own.keys.sorted() { network.set(key, to: nil, on: 1) }
        network.add(.offering(own.applying([SettingEdit(SettingKey(areaKey.parts + ["users", "ann"]), to: "hash")])))
        network.run(for: .seconds(1))
        #expect(network.values.allSatisfy { $0.isEmpty })
    }

    @Test("two new nodes that find each other before the cluster don't replace its first file")
    func twoNewNodes() {
        var network = SettingsNetwork(files: [[portKey: "81"], [:]])
        for _ in 0..<2 { network.add(.offering([portKey: "old"]), side: 1) }
        for index in 2...3 { network.hosts[index].replica.hasPublishedRelease = true }
        network.run(for: .milliseconds(300))
        for index in 2...3 { network.hosts[index].side = 0 }
        network.run(for: .seconds(1))
        #expect(network.values.allSatisfy { $0 == [portKey: "81"] })
    }

    @Test("upgraded nodes keep conflicting values until a person decides, and share the others")
    func conflict() {
        let files: [SettingValues] = [[portKey: "81", nameKey: "x"], [portKey: "82"]]
        var network = SettingsNetwork(stores: files.map { .offering($0, as: .upgrade) })
        network.run(for: .seconds(2))
        network.restart(1)
        network.run(for: .seconds(1))
        #expect(network.values == [[portKey: "81", nameKey: "x"], [portKey: "82", nameKey: "x"]])
        #expect(network.hosts.allSatisfy { $0.disk.shared.openConflicts == [portKey] })
        network.set(portKey, to: "81", on: 0)
        #expect(network.hosts.allSatisfy { $0.disk.values[portKey] == "81" && $0.disk.shared.openConflicts.isEmpty })
    }

    @Test("a node that lacks an older node's private pages serves nothing, also when that node is gone")
    func olderVersion() {
        var network = SettingsNetwork(files: [[:]])
        let session = Session(node: SettingsNetwork.id(9), bootCounter: 1, salt: 9)
        network.legacyMembers = [SettingsMember(session, legacyProtectionHash: 7)]
        network.run(for: .seconds(1))
        network.legacyMembers = []
        network.restart(0)
        network.run(for: .seconds(1))
        #expect(network.holds == [.lacksProtection])
        network.add(.offering([areaKey: "{}"], as: .upgrade, hash: 7))
        network.run(for: .seconds(2))
        #expect(network.holds == [nil, nil] && network.values[0] == [areaKey: "{}"])
    }

    @Test("damaged settings are replaced only by those of a peer that has the node's release")
    func damaged() {
        var network = SettingsNetwork(stores: [.offering([:], as: .damaged), .offering([:])])
        network.hosts[0].replica.release = ReleaseMark(number: 3, checksum: 5)
        network.run(for: .seconds(3))
        let isAdmitted = network.hosts[0].replica.admitSiteMessage(to: SettingsNetwork.id(1))
        #expect(network.holds == [.damaged, nil] && !isAdmitted)
        #expect(network.set(portKey, to: "81", on: 0) == .settingsLost)
        network.hosts[1].replica.release = ReleaseMark(number: 3, checksum: 5)
        network.run(for: .seconds(1))
        #expect(network.holds == [nil, nil])
    }

    @Test("damaged settings take a link and a home's changes, and stay damaged until the last of them")
    func damagedJoinsHome() {
        var network = SettingsNetwork(stores: [.offering([portKey: "81"], as: .damaged)])
        let linkKey = SettingKey(SettingKey.homesPrefix + ["key"])
        network.set(linkKey, to: "1", on: 0)
        #expect(network.hosts[0].disk.isDamaged && !network.hosts[0].disk.shared.isEstablished)
        var proposal = SettingsProposal([SettingEdit(areaKey, to: "{}")], source: .command)
        proposal.author = "another home"
        _ = network.submit(proposal, on: 0)
        network.restart(0)
        network.run(for: .seconds(3))
        #expect(network.holds == [.damaged] && network.values == [[portKey: "81", linkKey: "1", areaKey: "{}"]])
        proposal.acceptsMissingProtection = true
        _ = network.submit(proposal, on: 0)
        #expect(network.holds == [nil])
    }

    @Test("nodes that get a new key one at a time keep their settings")
    func newKey() {
        var network = SettingsNetwork(files: [own, [:]])
        for index in 0..<2 {
            network.hosts[index].side = 1
            network.restart(index, key: 2)
            network.run(for: .seconds(1))
        }
        #expect(network.hosts.allSatisfy { $0.disk.shared.values == own })
    }

    @Test("a node that was off while its cluster joined another one discards its settings too")
    func follower() {
        var network = SettingsNetwork(files: [own, [:]])
        for _ in 0..<3 { network.set(portKey, to: "\(network.now)", on: 0) }
        network.add(.offering([portKey: "81"]), key: 2, side: 1)
        network.hosts[0].side = 1
        network.hosts[0].replica.joinCluster(withKey: 2, as: .admitted, bringsPeers: true, at: network.now)
        network.run(for: .seconds(1))
        (network.hosts[0].side, network.hosts[1].side) = (2, 1)
        network.run(for: .seconds(1))
        #expect(network.values.allSatisfy { $0 == [portKey: "81"] })
    }

    @Test("a node that is admitted to its own cluster again takes nothing away")
    func readmission() {
        var network = SettingsNetwork(files: [[:], [:], [:]])
        network.hosts[2].side = 1
        network.set(portKey, to: "81", on: 0)
        network.hosts[2].side = 0
        network.hosts[2].replica.joinCluster(withKey: 2, as: .admitted, bringsPeers: true, at: network.now)
        network.run(for: .seconds(5))
        #expect(network.holds == [nil, nil, .syncing])
        network.run(for: .seconds(6))
        #expect(network.hosts.allSatisfy { $0.disk.shared.values == [portKey: "81"] } && network.holds[2] == nil)
    }

    @Test("a node ignores what was meant for the one that had its address before")
    func predecessor() throws {
        var network = SettingsNetwork(files: [[:]])
        let sender = Session(node: SettingsNetwork.id(9), bootCounter: 1, salt: 9)
        network.hosts[0].replica.setMembers([SettingsMember(sender)], at: network.now)
        for isOwn in [false, true] {
            var replica = network.hosts[0].replica
            let status = SettingsStatus(
                receiver: isOwn ? replica.session.salt : 1, revision: 1, digest: Blob.emptySettings.digest)
            let message = SettingsMessage.status(status, sequence: 1, ack: 0, wantsAck: true)
            try replica.receive(message.encoded[...], from: sender, at: network.now)
            _ = replica.reconcile(at: network.now)
            #expect(replica.acceptsSiteMessage(from: sender.node) == isOwn)
        }
    }
}
