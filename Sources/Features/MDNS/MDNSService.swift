internal import Alerting
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import Settings
internal import Synchronization
internal import Wire

/// Publishes the cluster's `.local` name through Avahi. It is a `Worker`, so that the node thread never blocks
/// on D-Bus.
///
/// If D-Bus or Avahi fails, the node runs without the name and retries.
final class MDNSService: Job, NodeObserver, LocalNamePublisher {
    private struct Inputs: Equatable {
        /// The name's first label; nil to publish nothing.
        var label: String?
        /// The website's port.
        var port: UInt16 = 0
        var desired = MDNSDesiredState()
        var isStopping = false
    }

    private let logger: Logger
    private let inputs = Mutex(Inputs())
    /// The name and its status; nil if none is published.
    let current = Mutex<(name: String, status: MDNSStatus)?>(nil)
    private let wakeUp = Result { try EventFD() }

    init(_ configuration: Configuration, logger: Logger) {
        self.logger = logger
        apply(configuration)
        // The control socket can answer before the worker has started.
        current.withLock { $0 = configuration.floating.publishedName.map { ("\($0).local", .starting) } }
    }

    var stopStage: StopStage { .afterWebServer }
    var subscriptions: [SettingsSubscription] { [SettingsSubscription(to: \.self) { self.apply($0) }] }

    private func apply(_ configuration: Configuration) {
        let label = configuration.floating.publishedName
        update { ($0.label, $0.port) = (label, configuration.http.port) }
    }

    /// Points the name at the addresses held here, on their base interfaces. IPv6 link-local addresses are omitted,
    /// because browsers can't use them without an interface.
    func nodeWillPublish(_ node: NodeSnapshot, addresses: [LocalFloatingAddress]) {
        // Older versions mistake the IPv6 form of an address for a foreign host's, and give up the name.
        let areAllMembersRecent = node.members.allSatisfy { !$0.state.isPresent || $0.info.answersTCPProbes }
        var desired = MDNSDesiredState()
        for address in addresses {
            let ip = address.ip
            desired.floating.insert(ip)
            guard let interface = address.interface else { continue }
            desired.interfaces.insert(interface)
            if address.isHeld, !ip.isLinkLocal { desired.held.append(.init(ip: ip, interface: interface)) }
            if !areAllMembersRecent || !ip.isIPv4 && !ip.isLinkLocal { desired.unmappedInterfaces.insert(interface) }
        }
        update { $0.desired = desired }
    }

    /// Wakes the worker if the inputs change. Never blocks.
    private func update(_ change: (inout Inputs) -> Void) {
        let isNew = inputs.withLock { inputs in
            let old = inputs
            change(&inputs)
            return inputs != old
        }
        if isNew { try? wakeUp.get().signal() }
    }

    func run() async throws {
        let (wakeUp, poller) = (try wakeUp.get(), try Poller())
        try poller.add(wakeUp.descriptor, token: .init(0))
        var driver: MDNSDriver?
        let worker = try Worker(name: "bramble-names", watching: poller.descriptor) { [self] in
            wakeUp.clear()
            let inputs = inputs.withLock { $0 }
            // Avahi withdraws all records when the connection closes.
            if inputs.isStopping { return .stop }
            if driver?.stateMachine.label != inputs.label || driver?.stateMachine.port != inputs.port {
                driver = inputs.label.map { makeDriver($0, port: inputs.port, poller) }
            }
            driver?.reconcile(inputs.desired)
            let status = driver.map { ($0.stateMachine.name, $0.stateMachine.status) }
            current.withLock { $0 = status }
            return .wait(until: driver?.prepareToWait())
        }
        while await sleepUnlessCancelled(.seconds(86400)) {}
        update { $0.isStopping = true }
        await worker.exitedOrAbandoned()
    }

    private func makeDriver(_ label: String, port: UInt16, _ poller: Poller) -> MDNSDriver {
        var random = SystemRandomNumberGenerator()
        let stateMachine = MDNSStateMachine(label: label, port: port, random: SeededGenerator(seed: random.next()))
        return MDNSDriver(stateMachine, poller: poller, logger: logger)
    }

    // MARK: - Reports

    var workingName: String? {
        switch current.withLock({ $0 }) {
        case (let name, .published)?: name
        case (let name, .watching(let addresses))? where !addresses.isEmpty: name
        default: nil
        }
    }

    private var report: MDNSReport? { current.withLock { $0 }.map { MDNSReport($0.name, $0.status) } }

    func addStatus(_ view: NodeView, at now: Instant, to status: inout StatusReport) { status[.mdns] = report }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        // The cluster that this node waits for has the same name by default. The status row still shows the conflict.
        guard view.node?.pairing?.isWaitingForAdmission != true, let condition = report?.condition else { return [] }
        return [condition]
    }
}
