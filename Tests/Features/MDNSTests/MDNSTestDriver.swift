import LinuxPlatform
import Releases
import Wire

@testable import MDNS

/// Runs an `MDNSStateMachine` in virtual time, against a fake Avahi.
struct MDNSTestDriver {
    static let eth0: UInt32 = 2
    var stateMachine = MDNSStateMachine(label: "bramble", port: 80, random: SeededGenerator(seed: 1))
    var now = Instant.zero
    /// What is published, by handle.
    var published: [AvahiClient.EntryGroup: MDNSStateMachine.RecordGroup] = [:]
    var steps: [MDNSStateMachine.Step] = []
    var state: AvahiClient.ServerState? = .running
    /// What it is without an Avahi.
    var trouble = MDNSProblem.avahiNotRunning
    private var count = 0

    init(held: String..., floating: [String] = ["10.0.0.250"]) { want(held, floating: floating) }

    mutating func want(_ held: [String], floating: [String] = ["10.0.0.250"], withIPv6: Set<UInt32> = []) {
        stateMachine.setDesiredState(
            MDNSDesiredState(
                held: held.compactMap(IPAddress.init).map { .init(ip: $0, interface: Self.eth0) },
                floating: Set(floating.compactMap(IPAddress.init)), interfaces: [Self.eth0],
                unmappedInterfaces: withIPv6))
        run()
    }

    /// Does each step until there is none.
    mutating func run() {
        while let step = stateMachine.nextStep(at: now) {
            steps.append(step)
            switch step {
            case .connect:
                if let state {
                    stateMachine.didConnect(state, at: now)
                } else {
                    stateMachine.connectionFailed(trouble, at: now)
                }
            case .publish(let publication):
                count += 1
                let handle = AvahiClient.EntryGroup(path: "/\(count)")
                published[handle] = publication
                stateMachine.didPublish(publication, as: handle, at: now)
            case .withdraw(let handle):
                published[handle] = nil
                stateMachine.didWithdraw(handle)
            }
        }
    }

    mutating func hear(_ news: AvahiClient.Event...) {
        for item in news { stateMachine.handle(item, at: now) }
        run()
    }

    mutating func search() { for key in stateMachine.watchedKeys { hear(.browseCompleted(key)) } }

    mutating func pass(_ duration: Duration) {
        let end = now.advanced(by: duration)
        while let next = stateMachine.nextDeadline(after: now), next <= end {
            now = max(now.advanced(by: .nanoseconds(1)), next)
            run()
        }
        now = end
        run()
    }

    /// The addresses that are published, IPv4 ones by both of their forms.
    var allAddresses: [String] {
        published.values.compactMap { if case .address(let ip, _) = $0 { "\(ip)" } else { nil } }.sorted()
    }

    /// The addresses that are published as what they are.
    var addresses: [String] { allAddresses.filter { !$0.hasPrefix("::ffff:") } }

    static func record(_ address: String, interface: Int32 = 2, version: Int32 = 0) -> DiscoveredRecord {
        let ip = IPAddress(address)
        return DiscoveredRecord(
            key: MulticastRecordKey("bramble.local", ip?.isIPv4 == false ? .aaaa : .a), data: ip?.bytes ?? [],
            interface: interface, ipProtocol: version)
    }
}
