import ClusterState
import NodeCore
import Publishing
import Testing
import Wire

@testable import Simulator

extension SimulatedNetwork where Host == NodeHost {
    /// Runs a command on a host, and gives it a second.
    fileprivate mutating func change(_ edit: SettingEdit, on id: HostID) {
        apply(.intervene(.changeSettings([edit]), id))
        run(for: .seconds(1))
    }

    /// Runs a command that publishes a release, and gives it two seconds.
    fileprivate mutating func publishRelease(on id: HostID) {
        apply(.intervene(.publish(UInt64(id.index + 1)), id))
        run(for: .seconds(2))
    }

    /// Expects that all hosts serve, and have exactly these settings.
    fileprivate func expectSettings(_ edits: [SettingEdit], _ location: SourceLocation = #_sourceLocation) {
        for id in hosts {
            #expect(settings(of: id)?.values == SettingValues().applying(edits), report, sourceLocation: location)
            #expect(site(of: id).isServing, report, sourceLocation: location)
        }
        expectOneCluster(location)
    }
}

@Suite("Settings belong to the cluster")
struct SettingsScenarios {
    private let first = HostID(0)
    private let second = HostID(1)
    private let third = HostID(2)
    private let edits = [SettingEdit.setting("port", to: "cluster"), .protection(of: "/private")]

    /// Two complete clusters without configured keys: the first two hosts with `edits`, and the others with more changes.
    private func twoClusters(_ count: Int, seed: UInt64) -> NodeNetwork {
        var network = NodeNetwork.ofNodes(count, seed: seed, started: false, isKeyless: true)
        network.checkers = [PrivatePagesFailClosed()]
        network.apply(.partition([[first, second], Array(network.hosts.dropFirst(2))]))
        for id in network.hosts.prefix(count == 3 ? 2 : count) { network.apply(.start(id, keepingDisk: true)) }
        network.run(for: StoredPairing.window * 3 / 2)
        network.startAll()
        network.run(for: .seconds(5))
        for edit in edits { network.change(edit, on: first) }
        network.publishRelease(on: first)
        for value in 1...3 { network.change(.setting("port", to: "own\(value)"), on: third) }
        network.change(.setting("name", to: "own"), on: third)
        network.apply(.heal)
        network.run(for: .seconds(6))
        return network
    }

    @Test("an admitted node takes the cluster's settings, and its own go to the history", arguments: [1, 2])
    func admit(seed: UInt64) {
        var network = twoClusters(3, seed: seed)
        network.admit(third, on: first)
        network.run(for: .seconds(10))
        network.expectSettings(edits)
        let replaced = network.settings(of: first)?.history.first { $0.stamp.source == .join }
        #expect(replaced?.differences.map(\.before) == ["own", "own3"])
    }

    @Test("with `pair join` a whole cluster takes them, also its node that was off", arguments: [1, 2])
    func join(seed: UInt64) {
        var network = twoClusters(5, seed: seed)
        network.apply(.powerOff(HostID(4)))
        let admitting = network.snapshot(of: first)?.pairing?.fingerprint ?? ""
        network.pair(on: third) { (node, now) throws(PairingError) in try node.requestAdmission(by: admitting, at: now)
        }
        network.run(for: .seconds(6))
        network.admit(third, on: first)
        network.run(for: .seconds(15))
        network.startAll()
        network.runUntilSettled(for: .seconds(15))
        network.expectSettings(edits)
    }

    @Test("they outlast wiping each node in turn, with an old file on every card", arguments: Seeds.firstHalf)
    func wipedInTurn(seed: UInt64) {
        var network = NodeNetwork.ofNodes(3, seed: seed, firstFile: { _ in [SettingKey(["port"]): "old"] })
        for edit in edits { network.change(edit, on: first) }
        network.publishRelease(on: first)
        for id in network.hosts {
            network.apply(.start(id, keepingDisk: false))
            network.run(for: .seconds(5))
        }
        network.expectSettings(edits)
    }

    @Test(
        "a new card with a full disk doesn't learn of a release through its predecessor's messages",
        arguments: Seeds.firstHalf)
    func replacedCard(seed: UInt64) {
        var network = NodeNetwork.ofNodes(2, seed: seed)
        for edit in edits { network.change(edit, on: first) }
        network.apply(.powerOff(second))
        network.apply(.start(second, keepingDisk: false))
        network.apply(.intervene(.fillDisk, second))
        network.run(for: .milliseconds(50))
        network.publishRelease(on: first)
        #expect(network.programs[second.index]?.node.site.target == nil, network.report)
        network.apply(.intervene(.emptyDisk, second))
        network.run(for: .seconds(10))
        network.expectSettings(edits)
    }

    @Test("a node with damaged settings serves nothing beside a blank one, until an intact one is back")
    func damaged() {
        var network = NodeNetwork.ofNodes(3)
        for edit in edits { network.change(edit, on: first) }
        network.publishRelease(on: first)
        for id in network.hosts { network.apply(.powerOff(id)) }
        network.machines[first.index].disk["settings"]?.removeLast()
        network.machines[first.index].diskGeneration += 1
        network.apply(.start(first, keepingDisk: true))
        network.apply(.start(second, keepingDisk: false))
        network.run(for: .seconds(10))
        #expect(network.programs[first.index]?.node.siteAccess == .settingsDamaged, network.report)
        network.startAll()
        network.run(for: .seconds(10))
        network.expectSettings(edits)
    }

    @Test("a node that never applies them is found out")
    func neverApplies() {
        var network = NodeNetwork.ofNodes(3, flaw: { $0 == HostID(2) ? .neverAppliesSettings : nil })
        for edit in edits { network.change(edit, on: first) }
        network.publishRelease(on: first)
        network.run(for: NodeBounds.convergence)
        let violated = Set(network.violations.map(\.checker))
        #expect(violated.isSuperset(of: ["SameSettingsAfterHeal", "PrivatePagesFailClosed"]), network.report)
    }

    @Test("a node that acknowledges them without storing them is found out")
    func losesWrites() {
        var network = NodeNetwork.ofNodes(3, flaw: { $0 == HostID(2) ? .losesSettingsWrites : nil })
        for edit in edits { network.change(edit, on: first) }
        network.expectNoViolation()
        network.apply(.start(third, keepingDisk: true))
        #expect(
            network.violations.map(\.checker) == ["NoAcknowledgedChangeIsLost", "PrivatePagesFailClosed"],
            network.report)
    }
}
