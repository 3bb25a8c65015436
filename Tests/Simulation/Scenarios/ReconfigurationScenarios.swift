import Membership
import NodeCore
import Testing
import VRRP
import Wire

@testable import Simulator

private let (first, second, third) = (sampleAddress, IPAddress.v4(0x0A00_00FB), IPAddress.v4(0x0A00_00FC))

/// Settings with the VRIDs that the daemon would give the addresses.
private func settings(
    _ addresses: [IPAddress] = [first, second], mode: LiveSettings.Mode = .sealed, routerID: UInt8 = 51,
    interval: UInt16 = 2, usesVirtualMAC: Bool = false
) -> LiveSettings {
    let floating = addresses.enumerated().map {
        FloatingAddress(ip: $1, virtualRouterID: routerID + (mode == .sealed ? UInt8($0) : 0))
    }
    var settings = LiveSettings(httpPort: 80, floatingAddresses: floating, interval: interval)
    (settings.mode, settings.usesVirtualMAC, settings.rebalancesAddresses) = (mode, usesVirtualMAC, false)
    return settings
}

/// Checks that an address is on one host, and on no other, at every moment.
private struct AddressStays: Checker {
    let holders: [(address: IPAddress, host: HostID)]
    var nextDeadline: Instant? { nil }

    func check(_ world: some WorldView, at now: Instant) -> Violation? {
        for (address, host) in holders {
            let current = world.hosts.filter { world.holds($0, address) }
            if current != [host] { return violation(at: now, "\(address) was on \(host), and is on \(current)") }
        }
        return nil
    }
}

/// Checks that some host has each address at every moment.
private struct AddressesAreHeld: Checker {
    let addresses: [IPAddress]
    var nextDeadline: Instant? { nil }

    func check(_ world: some WorldView, at now: Instant) -> Violation? {
        addresses.first { address in !world.hosts.contains { world.holds($0, address) } }
            .map { violation(at: now, "no host has \($0)") }
    }
}

@Suite("Settings that change on one node after the other")
struct ReconfigurationScenarios {
    struct Change: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let before: LiveSettings
        let after: LiveSettings

        fileprivate init(_ name: String, from before: LiveSettings = settings(), to after: LiveSettings) {
            (testDescription, self.before, self.after) = (name, before, after)
        }
    }

    static let changes: [Change] = [
        Change("reordered addresses", to: settings([second, first])),
        Change("a new first address", to: settings([third, first, second])),
        Change("the first address removed", to: settings([second])),
        Change("an address replaced", to: settings([third, second])),
        Change("no address", to: settings([])),
        Change("the first address", from: settings([]), to: settings([first])),
        Change("another router_id", to: settings(routerID: 52)),
        Change("a longer interval", to: settings(interval: 50)),
        Change("a shorter interval", from: settings(interval: 50), to: settings()),
        Change(
            "new VRIDs with virtual MACs", from: settings(usesVirtualMAC: true),
            to: settings([third, first, second], usesVirtualMAC: true)),
        Change("to standard mode", from: settings([first]), to: settings([first], mode: .standard, interval: 10)),
        Change("to sealed mode", from: settings(mode: .standard), to: settings()),
        Change(
            "another router_id in standard mode", from: settings(mode: .standard),
            to: settings(mode: .standard, routerID: 60)),
        Change(
            "an address replaced in standard mode", from: settings(mode: .standard),
            to: settings([third, second], mode: .standard)),
    ]

    /// Three running hosts, each with the settings for its index.
    private func makeNetwork(seed: UInt64 = 7, _ settings: (Int) -> LiveSettings) -> NodeNetwork {
        var network = NodeNetwork(seed: seed, hosts: 3, floatingAddresses: [first, second, third]) {
            NodeHost($0, ClusterSettings(sealingKeys: SealingKeys(sampleKey()), floating: []))
        }
        network.startAll()
        for id in network.hosts { apply(settings(id.index), to: [id], in: &network, delay: .zero) }
        network.run(for: .seconds(5))
        network.checkers = [StatusTellsTheTruth(bound: NodeBounds.election)]
        return network
    }

    private func apply(
        _ settings: LiveSettings, to hosts: [HostID], in network: inout NodeNetwork,
        delay: Duration = .milliseconds(400)
    ) {
        for id in hosts {
            network.withHost(id) { host, now in host.reconfigure(settings, at: now) }
            network.run(for: delay)
        }
    }

    private func holders(of address: IPAddress, in network: NodeNetwork) -> [HostID] {
        network.hosts.filter { network.holds($0, address) }
    }

    /// Moves the second address to another host than the first, if they are on the same one.
    private func spread(in network: inout NodeNetwork) throws {
        let holder = try #require(holders(of: first, in: network).first)
        network.withHost(holder) { host, now in host.execute(host.node.resign(second, at: now) ?? [], at: now) }
        network.run(for: .seconds(1))
        try #require(holders(of: first, in: network) != holders(of: second, in: network))
    }

    @Test("an address that stays keeps its holder, whichever node is first", arguments: changes, 0..<3)
    func staggered(_ change: Change, firstHost: Int) throws {
        var network = makeNetwork { _ in change.before }
        let (before, after) = (change.before.floatingAddresses.map(\.ip), change.after.floatingAddresses.map(\.ip))
        if change.before.mode == .sealed, before.count == 2 { try spread(in: &network) }
        var kept: [(address: IPAddress, host: HostID)] = []
        for address in before where after.contains(address) {
            kept.append((address, try #require(holders(of: address, in: network).first)))
        }
        network.checkers.append(AddressStays(holders: kept))
        apply(change.after, to: (0..<3).map { HostID((firstHost + $0) % 3) }, in: &network)
        network.run(for: .seconds(8))
        network.expectNoViolation()
        for address in [first, second, third] {
            #expect(holders(of: address, in: network).count == (after.contains(address) ? 1 : 0), network.report)
        }
        for id in network.hosts { #expect(network.reportedAsServed(by: id) == after, network.report) }

        // The Backups still take over.
        guard let address = after.first, let holder = holders(of: address, in: network).first else { return }
        network.checkers = []
        network.apply(.powerOff(holder))
        network.run(for: .milliseconds(60 * Int(change.after.interval) + 100))
        #expect(holders(of: address, in: network).count == 1, network.report)
    }

    @Test("for standard mode, spread addresses move to one node without a gap", arguments: 0..<3)
    func gathering(firstHost: Int) throws {
        var network = makeNetwork { _ in settings() }
        try spread(in: &network)
        let holder = try #require(holders(of: first, in: network).first)
        network.checkers.append(AddressStays(holders: [(first, holder)]))
        network.checkers.append(AddressesAreHeld(addresses: [second]))
        network.checkers.append(ConnectionsFindTheirOwner(newBound: .zero, establishedBound: .zero))
        apply(settings(mode: .standard), to: (0..<3).map { HostID((firstHost + $0) % 3) }, in: &network)
        network.run(for: .seconds(8))
        network.expectNoViolation()
        #expect(holders(of: second, in: network) == [holder], network.report)
        let reasons = network.hosts.flatMap { network.snapshot(of: $0)?.floatingAddresses.last?.history ?? [] }
        #expect(!reasons.contains { $0.reason == .higherTieBreaker && $0.at > network.now.advanced(by: .seconds(-10)) })
    }

    @Test("a change that is undone before all have it moves nothing", arguments: 0..<3)
    func undone(host: Int) throws {
        var network = makeNetwork { _ in settings([first]) }
        network.checkers.append(AddressStays(holders: [(first, try #require(holders(of: first, in: network).first))]))
        apply(settings([first], mode: .standard, interval: 30), to: [HostID(host)], in: &network)
        apply(settings([first]), to: [HostID(host)], in: &network)
        network.run(for: .seconds(8))
        network.expectNoViolation()
    }

    @Test("a node with another address under the same VRID keeps nobody from the cluster's", arguments: 1...5)
    func otherAddress(seed: UInt64) {
        var network = makeNetwork(seed: seed) { settings([$0 == 0 ? third : first]) }
        network.run(for: .seconds(5))
        #expect(holders(of: third, in: network) == [HostID(0)], network.report)
        #expect(holders(of: first, in: network).count == 1, network.report)
        network.expectNoViolation()
    }

    @Test("where only one of them can lead, the others' status says what it has", arguments: [true, false])
    func otherAddressLeads(isStandard: Bool) throws {
        func variant(_ address: IPAddress) -> LiveSettings {
            settings([address], mode: isStandard ? .standard : .sealed, usesVirtualMAC: !isStandard)
        }
        var network = makeNetwork { $0 == 0 ? variant(third) : settings([]) }
        apply(variant(first), to: [HostID(1), HostID(2)], in: &network)
        network.run(for: .seconds(8))
        #expect(holders(of: first, in: network).isEmpty, network.report)
        let snapshot = try #require(network.snapshot(of: HostID(1)))
        #expect(snapshot.floatingAddresses.first?.isHeld == false)
        let names = Dictionary(uniqueKeysWithValues: snapshot.members.map { ($0.id, $0.info.name) })
        #expect(snapshot.addressProblems.first?.text(names: names).contains("host0 has 10.0.0.252 instead") == true)
        network.expectNoViolation()
    }
}
