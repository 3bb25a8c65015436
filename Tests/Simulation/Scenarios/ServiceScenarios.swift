import ClusterState
import NodeCore
import Testing
import Wire

@testable import Simulator

@Suite("A person's last word on a node's service counts")
struct ServiceScenarios {
    private let first = HostID(0)
    private let second = HostID(1)
    private let third = HostID(2)

    private func say(_ draining: Bool, of id: HostID, on speaker: HostID, _ network: inout NodeNetwork) {
        network.withHost(speaker) { host, now in host.setDraining(draining, of: id, at: now) }
    }

    private func isOut(_ id: HostID, _ network: NodeNetwork) -> Bool? { network.snapshot(of: id)?.isDraining }

    @Test("a host that was off hears it before it runs for leader", arguments: Seeds.firstHalf)
    func whileOff(_ seed: UInt64) throws {
        var network = NodeNetwork.ofNodes(3, seed: seed)
        network.apply(.powerOff(third))
        network.run(for: .seconds(10))
        say(true, of: third, on: first, &network)
        network.run(for: .seconds(1))
        network.apply(.start(third, keepingDisk: true))
        // Nobody else wants the address from now on.
        for id in [first, second] { network.withHost(id) { host, now in host.setDraining(true, at: now) } }
        for _ in 0..<300 {
            network.run(for: .milliseconds(10))
            #expect(!network.activeHosts.contains(third), network.report)
        }
        #expect(isOut(third, network) == true, network.report)
        // The other way round, and from the host that was not told before.
        network.apply(.powerOff(third))
        network.run(for: .seconds(10))
        say(false, of: third, on: second, &network)
        network.run(for: .seconds(1))
        network.apply(.start(third, keepingDisk: true))
        network.run(for: .seconds(4))
        #expect(isOut(third, network) == false, network.report)
        #expect(network.activeHosts == [third])
    }

    /// Words from all hosts on one that is switched off and on, on a bad network: after each, all that run agree with the last.
    private func misheard(seed: UInt64, flaw: Flaw? = nil) -> String? {
        var network = NodeNetwork.ofNodes(4, seed: seed) { _ in flaw }
        network.checkers = []
        var random = SeededGenerator(seed: seed)
        for _ in 0..<8 {
            let draining = Bool.random(using: &random)
            let speaker = [first, second, third].randomElement(using: &random) ?? first
            let target = HostID(3)
            network.apply(.conditions(LinkConditions(loss: 0.3)))
            let isOff = Bool.random(using: &random)
            if isOff {
                network.apply(.powerOff(target))
                network.run(for: .seconds(5))
            }
            say(draining, of: target, on: speaker, &network)
            network.run(for: .milliseconds(Int.random(in: 1...3000, using: &random)))
            // It may have heard, and not have kept it.
            network.apply(.powerOff(target))
            network.run(for: .milliseconds(Int.random(in: 1...3000, using: &random)))
            network.apply(.start(target, keepingDisk: true))
            network.apply(.conditions(.lan))
            network.run(for: .seconds(15))
            if isOut(target, network) != draining {
                return
                    "\(target) is \(draining ? "in" : "out of") service after \(speaker) said otherwise\n\(network.report)"
            }
        }
        return nil
    }

    @Test("whatever is lost on the way, and whenever the power fails", arguments: Seeds.firstHalf)
    func lastWord(_ seed: UInt64) {
        let wrong = misheard(seed: seed)
        #expect(wrong == nil, "\(wrong ?? "")")
    }

    @Test("hosts that lose their own note of it are found out")
    func forgetting() {
        #expect((1...10).contains { misheard(seed: $0, flaw: .losesDrainState) != nil })
    }

    @Test("a host with a new card is in service, and nothing is left of what was said of the old one")
    func newCard() {
        var network = NodeNetwork.ofNodes(3)
        say(true, of: third, on: first, &network)
        network.run(for: .seconds(1))
        #expect(isOut(third, network) == true)
        let old = network.snapshot(of: third)?.session.node ?? NodeID(high: 0, low: 0)
        network.apply(.powerOff(third))
        network.run(for: .seconds(10))
        network.apply(.start(third, keepingDisk: false))
        network.run(for: .seconds(10))
        #expect(isOut(third, network) == false, network.report)
        network.withHost(first) { host, _ in
            #expect(host.node.records[.drain(of: old)] == nil)
            return []
        }
    }
}
