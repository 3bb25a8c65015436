import LinuxPlatform
import Testing
import Wire

@testable import MDNS

struct MDNSStateMachineTests {
    private let stranger = MDNSTestDriver.record("10.0.0.99")

    private static func joined(_ held: String...) -> MDNSTestDriver {
        var bench = MDNSTestDriver()
        bench.want(held)
        bench.search()
        return bench
    }

    @Test("the holder publishes the address and the website, once it has looked for strangers")
    func publishes() {
        var bench = MDNSTestDriver(held: "10.0.0.250")
        #expect(bench.published.isEmpty && bench.stateMachine.status == .starting)
        bench.search()
        #expect(
            Set(bench.published.values) == [
                .address(.v4(0x0A00_00FA), interface: MDNSTestDriver.eth0),
                .address(IPAddress.v4(0x0A00_00FA).mapped, interface: MDNSTestDriver.eth0),
                .httpService(interface: MDNSTestDriver.eth0),
            ])
        #expect(bench.stateMachine.status == .published([.v4(0x0A00_00FA)]))
    }

    @Test("who holds nothing publishes nothing, and publishes at once when it takes over")
    func takesOver() {
        var bench = Self.joined()
        #expect(bench.published.isEmpty && bench.stateMachine.status == .watching([]))
        bench.hear(.recordAdded(MDNSTestDriver.record("10.0.0.250")))
        #expect(bench.stateMachine.status == .watching([.v4(0x0A00_00FA)]))
        bench.want(["10.0.0.250"])
        #expect(bench.addresses == ["10.0.0.250"])
        bench.want([])
        #expect(bench.published.isEmpty)
    }

    @Test("whoever asks for an IPv6 address has an answer, and a real one where the cluster has one")
    func bothForms() {
        var bench = Self.joined("10.0.0.250")
        #expect(bench.allAddresses == ["10.0.0.250", "::ffff:10.0.0.250"])
        bench.hear(.recordAdded(MDNSTestDriver.record("::ffff:10.0.0.250", interface: 2, version: 1)))
        #expect(bench.allAddresses.count == 2, "another member says the same")
        let both = ["10.0.0.250", "fd00::250"]
        bench.want(["10.0.0.250"], floating: both, withIPv6: [MDNSTestDriver.eth0 + 1])
        #expect(bench.allAddresses.count == 2, "not in this network")
        bench.want(["10.0.0.250"], floating: both, withIPv6: [MDNSTestDriver.eth0])
        #expect(bench.allAddresses == ["10.0.0.250"])
        bench.want(both, floating: both, withIPv6: [MDNSTestDriver.eth0])
        #expect(bench.allAddresses == both)
        bench.want([], floating: both, withIPv6: [MDNSTestDriver.eth0])
        #expect(bench.published.isEmpty)
    }

    @Test("several addresses come and go one by one")
    func several() {
        let both = ["10.0.0.250", "10.0.0.251"]
        var bench = MDNSTestDriver(held: "10.0.0.250", floating: both)
        bench.search()
        let first = bench.published
        bench.want(both, floating: both)
        #expect(bench.addresses == both)
        #expect(first.allSatisfy { bench.published[$0.key] == $0.value }, "what was said is not said anew")
        bench.want(["10.0.0.251"], floating: both)
        #expect(bench.addresses == ["10.0.0.251"])
        #expect(bench.published.values.contains(.httpService(interface: MDNSTestDriver.eth0)))
    }

    @Test("what other members say is no conflict, nor what was the cluster's address before")
    func members() {
        var bench = MDNSTestDriver(held: "10.0.0.250", floating: ["10.0.0.250", "fd00::250"])
        bench.search()
        bench.hear(.recordAdded(MDNSTestDriver.record("10.0.0.250")), .recordAdded(MDNSTestDriver.record("fd00::250")))
        #expect(bench.addresses == ["10.0.0.250"])
        bench.want(["10.0.0.8"], floating: ["10.0.0.8"])
        #expect(bench.addresses == ["10.0.0.8"])
    }

    @Test("a stranger's name is left alone, until it has been gone for a while")
    func leavesAlone() {
        var bench = MDNSTestDriver(held: "10.0.0.250")
        bench.hear(.recordAdded(stranger))
        bench.search()
        bench.pass(.seconds(3600))
        #expect(bench.published.isEmpty && bench.stateMachine.status == .conflict(with: [.v4(0x0A00_0063)]))
        #expect(bench.steps == [.connect])
        bench.hear(.recordRemoved(stranger))
        #expect(bench.published.isEmpty && bench.stateMachine.status == .starting)
        bench.pass(.seconds(2))
        #expect(bench.addresses == ["10.0.0.250"])
    }

    @Test("in a network where the cluster has no address, the name may be anyone's")
    func otherNetwork() {
        var bench = MDNSTestDriver(held: "10.0.0.250")
        bench.hear(.recordAdded(MDNSTestDriver.record("10.0.0.99", interface: 3)))
        bench.search()
        #expect(bench.addresses == ["10.0.0.250"])
    }

    @Test("a pause ends though the clock goes on between two looks at it")
    func pauseEnds() {
        var bench = MDNSTestDriver(held: "10.0.0.250")
        bench.hear(.recordAdded(stranger))
        bench.search()
        bench.hear(.recordRemoved(stranger))
        let looked = bench.now
        #expect(bench.stateMachine.nextStep(at: looked) == nil)
        #expect(bench.stateMachine.nextDeadline(after: looked).map { $0 > looked } == true)
    }

    @Test("who says thousands of addresses for the name is remembered with a few, and has it")
    func flood() {
        var bench = MDNSTestDriver(held: "10.0.0.250")
        let records = (0..<5000).map { MDNSTestDriver.record("10.1.\($0 / 250).\($0 % 250)") }
        for record in records { bench.hear(.recordAdded(record)) }
        guard case .conflict(let addresses) = bench.stateMachine.status else {
            Issue.record("the name is taken")
            return
        }
        #expect(addresses.count <= 64)
        for record in records { bench.hear(.recordRemoved(record)) }
        bench.search()
        bench.pass(.seconds(2))
        #expect(bench.addresses == ["10.0.0.250"])
    }

    @Test("a stranger is heard by both versions of IP, and is there until it is heard by none")
    func bothVersions() {
        let second = MDNSTestDriver.record("10.0.0.99", version: 1)
        var bench = MDNSTestDriver(held: "10.0.0.250")
        bench.hear(.recordAdded(stranger), .recordAdded(second), .recordRemoved(stranger))
        bench.search()
        bench.pass(.seconds(60))
        #expect(bench.published.isEmpty)
        bench.hear(.recordRemoved(second))
        bench.pass(.seconds(2))
        #expect(!bench.published.isEmpty)
    }

    @Test("who has published gives way to a stranger, each time for longer")
    func givesWay() {
        var bench = Self.joined("10.0.0.250")
        var pauses: [Duration] = []
        for _ in 0..<12 {
            bench.hear(.recordAdded(stranger))
            #expect(bench.published.isEmpty && bench.stateMachine.status == .conflict(with: [.v4(0x0A00_0063)]))
            bench.hear(.recordRemoved(stranger))
            let began = bench.now
            while bench.published.isEmpty { bench.pass(.milliseconds(100)) }
            pauses.append(began.duration(to: bench.now))
        }
        #expect(pauses[0] < .seconds(5))
        #expect((Duration.seconds(300)...Duration.seconds(601)).contains(pauses[11]))
        bench.pass(.seconds(700))
        bench.hear(.recordAdded(stranger), .recordRemoved(stranger))
        bench.pass(.seconds(5))
        #expect(!bench.published.isEmpty, "an undisputed time is remembered")
    }

    @Test("of two clusters that began at the same time, one has the name in the end", arguments: 1...20)
    func twoClusters(seed: UInt64) {
        var benches = [
            MDNSTestDriver(held: "10.0.0.250"), MDNSTestDriver(held: "10.0.0.251", floating: ["10.0.0.251"]),
        ]
        for index in benches.indices {
            benches[index].stateMachine = MDNSStateMachine(
                label: "bramble", port: 80, random: SeededGenerator(seed: seed &* 2 &+ UInt64(index)))
            benches[index].want(["10.0.0.25\(index)"], floating: ["10.0.0.25\(index)"])
            benches[index].search()
        }
        var heard: [[String]] = [[], []]
        // What one says the other hears a little later.
        for _ in 0..<600 {
            let said = benches.map(\.addresses)
            for (index, other) in [(0, 1), (1, 0)] {
                for address in said[other] where !heard[index].contains(address) {
                    benches[index].hear(.recordAdded(MDNSTestDriver.record(address)))
                }
                for address in heard[index] where !said[other].contains(address) {
                    benches[index].hear(.recordRemoved(MDNSTestDriver.record(address)))
                }
                heard[index] = said[other]
                benches[index].pass(.milliseconds(50))
            }
        }
        #expect(benches.count { !$0.published.isEmpty } == 1)
        #expect(benches.allSatisfy { $0.steps.count < 20 })
    }

    @Test("without Avahi it tries again, ever more seldom, and at once when Avahi appears")
    func absent() {
        var bench = MDNSTestDriver()
        bench.stateMachine.handle(.daemonStopped, at: bench.now)
        bench.state = nil
        bench.want(["10.0.0.250"])
        bench.steps = []
        bench.pass(.seconds(3600))
        #expect(bench.stateMachine.status == .unavailable(.avahiNotRunning))
        #expect((30...70).contains(bench.steps.count))
        bench.state = .running
        bench.hear(.daemonStarted)
        bench.search()
        #expect(bench.addresses == ["10.0.0.250"])
    }

    @Test("a bus is looked for every few seconds, however often it went")
    func noBus() {
        var bench = Self.joined("10.0.0.250")
        for _ in 0..<20 {
            (bench.state, bench.trouble, bench.published) = (nil, .noBus("gone"), [:])
            bench.stateMachine.connectionFailed(bench.trouble, at: bench.now)
            bench.pass(.seconds(60))
            #expect(bench.stateMachine.status == .unavailable(.noBus("gone")))
            bench.state = .running
            bench.pass(.seconds(4))
            bench.search()
            #expect(bench.addresses == ["10.0.0.250"])
        }
        #expect((300...620).contains(bench.steps.count { $0 == .connect }))
    }

    @Test("an Avahi that ends is waited for, and what it said is said anew")
    func restarts() {
        var bench = Self.joined("10.0.0.250")
        bench.state = nil
        bench.hear(.daemonStopped)
        #expect(bench.stateMachine.status == .unavailable(.avahiNotRunning))
        bench.published = [:]
        bench.state = .registering
        bench.hear(.daemonStarted)
        bench.search()
        #expect(bench.published.isEmpty, "not before it has set its own name right")
        bench.hear(.stateChanged(.running))
        #expect(bench.addresses == ["10.0.0.250"])
    }

    @Test(
        "while Avahi takes another name for its machine, what is published stays",
        arguments: [AvahiClient.ServerState.collision, .registering])
    func renames(state: AvahiClient.ServerState) {
        var bench = Self.joined("10.0.0.250")
        let before = bench.published
        bench.hear(.stateChanged(state))
        #expect(bench.published == before)
        bench.want([])
        #expect(bench.published.isEmpty)
    }

    @Test(
        "a failed Avahi is left, and reached again later",
        arguments: [AvahiClient.Event.stateChanged(.failure), .browserFailed("no")])
    func fails(news: AvahiClient.Event) {
        var bench = Self.joined("10.0.0.250")
        bench.published = [:]
        bench.hear(news)
        guard case .unavailable(.failed) = bench.stateMachine.status else {
            Issue.record("\(bench.stateMachine.status)")
            return
        }
        bench.pass(.seconds(2))
        bench.search()
        #expect(bench.addresses == ["10.0.0.250"])
    }

    @Test("what Avahi withdraws is tried again later, but a website only after Avahi has begun anew")
    func withdrawn() throws {
        var bench = Self.joined("10.0.0.250")
        let address = try #require(
            bench.published.first { $0.value != .httpService(interface: MDNSTestDriver.eth0) }?.key)
        bench.hear(.withdrawn(address))
        #expect(bench.published.isEmpty)
        #expect(bench.stateMachine.status == .unavailable(.failed("avahi-daemon has withdrawn the name")))
        bench.pass(.seconds(3))
        #expect(bench.allAddresses.count == 2 && bench.published.count == 3)
        let website = try #require(
            bench.published.first { $0.value == .httpService(interface: MDNSTestDriver.eth0) }?.key)
        bench.hear(.withdrawn(website))
        bench.pass(.seconds(3600))
        #expect(bench.allAddresses.count == 2 && bench.published.count == 2)
        bench.published = [:]
        bench.hear(.daemonStopped, .daemonStarted)
        bench.search()
        #expect(bench.published.count == 3)
    }

    @Test("a service of this name that leads elsewhere is left alone, and the address is published all the same")
    func serviceTaken() {
        var bench = MDNSTestDriver(held: "10.0.0.250")
        let key = MulticastRecordKey("bramble._http._tcp.local", .srv)
        func service(_ host: [UInt8]) -> DiscoveredRecord {
            DiscoveredRecord(key: key, data: [0, 0, 0, 0, 31, 144] + host, interface: 2, ipProtocol: 0)
        }
        let own = service([7] + Array("Bramble".utf8) + [5] + Array("local".utf8) + [0])
        let other = service([3] + Array("nas".utf8) + [5] + Array("local".utf8) + [0])
        bench.hear(.recordAdded(own), .recordAdded(other))
        bench.search()
        #expect(bench.published.count == 2 && bench.addresses == ["10.0.0.250"])
        bench.hear(.recordRemoved(other))
        #expect(bench.published.count == 3)
    }

    @Test("records that are no sound ones change nothing", arguments: [[], [1], [UInt8](repeating: 0, count: 300)])
    func unsound(data: [UInt8]) {
        var bench = Self.joined("10.0.0.250")
        for kind in [MulticastRecordKey.Kind.a, .aaaa, .txt] {
            bench.hear(
                .recordAdded(
                    DiscoveredRecord(
                        key: MulticastRecordKey("bramble.local", kind), data: data, interface: 2, ipProtocol: 0)))
        }
        #expect(bench.addresses == ["10.0.0.250"])
    }
}
