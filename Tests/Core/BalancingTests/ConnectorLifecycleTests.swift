import Balancing
import Testing
import Wire

struct ConnectorLifecycleTests {
    /// A node whose connector obeys at once, unless it is graceful: then only SIGKILL ends it.
    private struct Host {
        var lifecycle = ConnectorLifecycle()
        var inputs = ConnectorLifecycle.Inputs()
        var now = Instant.zero
        var orders: [(order: ConnectorLifecycle.Order, at: Duration)] = []

        init(_ launch: ConnectorLaunch) { (inputs.demand, inputs.launch) = (.run, launch) }

        var report: ConnectorReport { lifecycle.report(of: "t", at: now) }

        mutating func run(seconds: Double) {
            for _ in 0..<Int(seconds * 4) {
                now = now.advanced(by: .milliseconds(250))
                guard let order = lifecycle.advance(inputs, at: now) else { continue }
                orders.append((order, Instant.zero.duration(to: now)))
                switch order {
                case .start(let launch):
                    (inputs.isRunning, inputs.isReady) = (launch.command != "crash", launch.token != "bad")
                case .terminate:
                    (inputs.isRunning, inputs.isReady) = (lifecycle.current?.stopsGracefully == true, false)
                case .kill: inputs.isRunning = false
                }
            }
        }
    }

    private static func launch(token: String = "", isGraceful: Bool = false) -> ConnectorLaunch {
        var launch = ConnectorLaunch(command: "run", port: 7390)
        (launch.token, launch.stopsGracefully) = (token, isGraceful)
        return launch
    }

    /// A host whose connector is ready, with no orders recorded.
    private static func ready(isGraceful: Bool = false) -> Host {
        var host = Host(launch(isGraceful: isGraceful))
        host.run(seconds: 1)
        host.orders = []
        return host
    }

    @Test("nothing starts while the node can't serve, and that needs no attention")
    func waitsForTheNode() {
        var host = Host(Self.launch())
        host.inputs.demand = .halt
        host.run(seconds: 60)
        #expect(host.orders.isEmpty && host.report == ConnectorReport(tunnel: "t", state: .stopped))
        host.inputs.demand = .run
        host.run(seconds: 1)
        #expect(host.report.state == .connected)
    }

    @Test("a drain signals ssh only after its requests, and a node that can't serve signals it at once")
    func finishesRequestsFirst() {
        var host = Self.ready()
        (host.inputs.demand, host.inputs.isBusy) = (.drain, true)
        host.run(seconds: 5)
        #expect(host.orders.isEmpty && host.report.state == .stopping)
        var (idle, unhealthy) = (host, host)
        (idle.inputs.isBusy, unhealthy.inputs.demand) = (false, .halt)
        idle.run(seconds: 1)
        unhealthy.run(seconds: 0.25)
        host.run(seconds: 6)
        #expect([idle, unhealthy, host].allSatisfy { $0.orders.map(\.order) == [.terminate] })
    }

    @Test("cloudflared is signalled at once, and killed after its requests or the timeout", arguments: [true, false])
    func killsAfterRequests(staysBusy: Bool) {
        var host = Self.ready(isGraceful: true)
        (host.inputs.demand, host.inputs.isBusy) = (.drain, true)
        host.run(seconds: 4)
        host.inputs.isBusy = staysBusy
        host.run(seconds: 20)
        #expect(host.orders.map(\.order) == [.terminate, .kill])
        #expect(host.orders.map(\.at) == [.milliseconds(1250), staysBusy ? .milliseconds(13250) : .seconds(7)])
    }

    @Test("the backoff doubles up to 30 seconds, and a new launch doesn't wait for it")
    func backsOff() {
        var host = Host(ConnectorLaunch(command: "crash", port: 7390))
        host.run(seconds: 100)
        let pauses = zip(host.orders.dropFirst(), host.orders).map { ($0.at - $1.at).components.seconds }
        #expect(pauses == [1, 2, 4, 8, 16, 30, 30])
        #expect(host.report.state == .failed && host.report.needsAttention)
        host.inputs.launch = Self.launch()
        host.run(seconds: 0.5)
        #expect(host.report == ConnectorReport(tunnel: "t", state: .connected))
    }

    @Test("a new port doesn't wait for a turn, because the old one is closed")
    func newPort() {
        var host = Self.ready()
        (host.inputs.launch, host.inputs.isPeerAhead) = (ConnectorLaunch(command: "run", port: 7400), true)
        host.run(seconds: 2)
        #expect(host.lifecycle.current?.port == 7400)
    }

    @Test("nodes restart one at a time, and a bad token stays on the first until it is replaced")
    func takesTurns() {
        let ids = (1...3).map { (number: UInt64) in NodeID(high: number, low: 0) }
        var hosts = ids.map { _ in Self.ready(isGraceful: true) }
        func roll(to token: String) {
            for _ in 0..<240 {
                let reports = hosts.map(\.report)
                for index in hosts.indices {
                    hosts[index].inputs.launch = Self.launch(token: token, isGraceful: true)
                    hosts[index].inputs.isPeerAhead = hosts.indices.contains {
                        $0 != index && reports[$0].blocksRestart(of: ids[index], from: ids[$0])
                    }
                    hosts[index].run(seconds: 0.25)
                }
                #expect(hosts.count { $0.inputs.isReady } >= 2)
            }
        }
        roll(to: "bad")
        #expect(hosts.map(\.lifecycle.current?.token) == ["bad", "", ""])
        #expect(hosts.map(\.report.needsAttention) == [true, false, false])
        roll(to: "good")
        #expect(hosts.allSatisfy { $0.lifecycle.current?.token == "good" && $0.report.update == .idle })
    }

    @Test("a report keeps its wire format, and what a newer version adds is ignored")
    func wireFormat() throws {
        let report = ConnectorReport(tunnel: "cf", state: .failed, update: .inProgress, needsAttention: true)
        let message = ConnectorMessage(reports: [report], addresses: [.v4(0x0A00_0001)])
        let bytes: [UInt8] = [1, 2, 0x63, 0x66, 4, 2, 1, 1, 4, 10, 0, 0, 1]
        #expect(message.bytes == bytes)
        #expect(try ConnectorMessage(decoding: (bytes + [9, 9])[...]) == message)
        #expect(try ConnectorMessage(decoding: bytes.prefix(7)) == ConnectorMessage(reports: [report]))
        let newer = try ConnectorMessage(decoding: Array(bytes.prefix(4) + [99, 99, 2])[...])
        #expect(newer.reports == [ConnectorReport(tunnel: "cf", state: .connecting)])
    }

    @Test("the largest message fits into a datagram")
    func largestMessage() {
        let name = String(repeating: "a", count: ConnectorReport.maxNameLength)
        let message = ConnectorMessage(
            reports: Array(repeating: ConnectorReport(tunnel: name, state: .failed), count: 300),
            addresses: Array(repeating: .v6(1, 2), count: 300))
        #expect(message.bytes.count < SealedLink.maxPayloadSize)
    }
}
