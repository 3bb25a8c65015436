internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Settings
internal import Synchronization
internal import Wire

/// Publishes the cluster's `.local` name through Avahi. It runs on its own thread, so that the node thread never blocks
/// on D-Bus.
///
/// If D-Bus or Avahi fails, the node runs without the name and retries.
final class MDNSService: ThreadService {
    private struct Inputs {
        var label: String?
        var port: UInt16
        var desired = MDNSDesiredState()
        var isStopping = false
    }

    private let daemonState: DaemonState
    private let logger: Logger
    private let inputs: Mutex<Inputs>
    private let wakeUp: EventFD

    /// Creates a service that publishes `label`.local with a website on `port`. A nil label publishes nothing.
    init(label: String?, port: UInt16, daemonState: DaemonState, logger: Logger) throws(SystemError) {
        self.daemonState = daemonState
        self.logger = logger
        inputs = Mutex(Inputs(label: label, port: port))
        wakeUp = try EventFD()
    }

    /// Sets the addresses to publish. Never blocks.
    func setDesiredState(_ desired: MDNSDesiredState) {
        let isNew = inputs.withLock { inputs in
            defer { inputs.desired = desired }
            return inputs.desired != desired
        }
        if isNew { wakeUp.signal() }
    }

    /// Changes the published name and the website's port. A nil label withdraws the name.
    private func publish(_ label: String?, port: UInt16) {
        let isNew = inputs.withLock { inputs in
            defer { (inputs.label, inputs.port) = (label, port) }
            return inputs.label != label || inputs.port != port
        }
        if isNew { wakeUp.signal() }
    }

    let threadName = "bramble-names"

    func requestStop() {
        inputs.withLock { $0.isStopping = true }
        wakeUp.signal()
    }

    func threadMain() {
        do {
            let poller = try Poller()
            try poller.add(wakeUp.descriptor, token: .init(0))
            var driver: MDNSDriver?
            while true {
                wakeUp.clear()
                let inputs = inputs.withLock { $0 }
                // Avahi withdraws all records when the connection closes.
                if inputs.isStopping { return }
                if driver?.stateMachine.label != inputs.label || driver?.stateMachine.port != inputs.port {
                    driver = inputs.label.map { makeDriver($0, port: inputs.port, poller) }
                }
                driver?.reconcile(inputs.desired)
                let current = driver.map { ($0.stateMachine.name, $0.stateMachine.status) }
                daemonState.update { $0.mdnsName = current }
                _ = try poller.wait(until: driver?.prepareToWait())
            }
        } catch {
            daemonState.reportFault("the cluster's name is no longer published: \(error)", to: logger)
        }
    }

    private func makeDriver(_ label: String, port: UInt16, _ poller: Poller) -> MDNSDriver {
        var random = SystemRandomNumberGenerator()
        let stateMachine = MDNSStateMachine(label: label, port: port, random: SeededGenerator(seed: random.next()))
        return MDNSDriver(stateMachine, poller: poller, logger: logger)
    }
}

extension MDNSService: SettingsSubscriber {
    var subscriptions: [SettingsSubscription] {
        [SettingsSubscription(to: \.self) { self.publish($0.floating.publishedName, port: $0.http.port) }]
    }
}
