internal import Balancing
internal import Containers
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import ReverseProxy
internal import Settings
internal import Synchronization
internal import Wire

/// Periodically checks which configured TCP services are available on this node, and reports them to the node thread.
final class ServiceHealthMonitor: Sendable {
    private struct State {
        var configuration: Configuration?
        /// Whether each service is available here, keyed by its port on the floating addresses. Unchecked services have
        /// no entry.
        var availability: [UInt16: Bool] = [:]
        /// Available services that have failed one check. That is tolerated, because Patroni sometimes briefly reports
        /// no primary.
        var failedOnce: Set<UInt16> = []
        /// When a change of each service was last logged.
        var lastLoggedAt: [UInt16: Instant] = [:]

        var services: [Configuration.Service] { configuration?.services ?? [] }
    }

    private let apps: any AppHosting
    private let logger: Logger
    private let state = Mutex(State())
    private let configurationChanges = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    /// Short, because a database can become the primary at any time.
    private static let checkInterval = Duration.milliseconds(300)

    init(_ context: any FeatureContext) {
        (apps, logger) = (context.apps, context.logger)
        apply(context.node.view.configuration)
    }

    /// Replaces the monitored services with those of `configuration`.
    func apply(_ configuration: Configuration) {
        let isNew = state.withLock { state in
            guard state.configuration?.services != configuration.services else {
                // The next check reads its host names from here.
                state.configuration = configuration
                return false
            }
            // Keep the check results of unchanged services.
            let unchanged = Set(state.services.filter(configuration.services.contains).map(\.port))
            state = State(
                configuration: configuration, availability: state.availability.filter { unchanged.contains($0.key) })
            return true
        }
        guard isNew else { return }
        reportStatus()
        configurationChanges.continuation.yield()
    }

    /// Runs until the task is cancelled.
    func run() async {
        var monitorTask: Task<Void, Never>?
        for await _ in configurationChanges.stream {
            monitorTask?.cancel()
            monitorTask = Task { await self.monitorServices() }
        }
        monitorTask?.cancel()
    }

    /// Checks all services until cancelled, each in its own task so that a hanging service does not delay the others.
    private func monitorServices() async {
        let services = state.withLock(\.services)
        await withDiscardingTaskGroup { group in
            for service in services {
                group.addTask {
                    var selector = ServiceHostSelector()
                    while !Task.isCancelled {
                        await self.checkHealth(of: service, using: &selector)
                        try? await Task.sleep(for: Self.checkInterval)
                    }
                }
            }
        }
    }

    /// Runs one check, and reports a change of availability.
    private func checkHealth(of service: Configuration.Service, using selector: inout ServiceHostSelector) async {
        let problem = await runCheck(of: service, at: apps.shareAddress, using: &selector)
        guard !Task.isCancelled else { return }
        let isAvailable = problem == nil
        let wasAvailable = state.withLock { state -> Bool? in
            let wasAvailable = state.availability[service.port]
            guard
                isAvailable || wasAvailable != true || problem == .connectionRefused
                    || !state.failedOnce.insert(service.port).inserted
            else {
                return isAvailable
            }
            state.failedOnce.remove(service.port)
            state.availability[service.port] = isAvailable
            return wasAvailable
        }
        guard wasAvailable != isAvailable else { return }
        logAvailability(of: service.port, isAvailable, after: wasAvailable)
        reportStatus()
    }

    /// Runs the service's HTTP check, or a TCP connect check if it has no check port. Returns nil on success.
    private func runCheck(
        of service: Configuration.Service, at address: IPAddress?, using selector: inout ServiceHostSelector
    ) async -> UpstreamProblem? {
        if let program = service.program, ContainerSockets(of: program.name)?.isListening == false {
            return .connectionRefused
        }
        guard service.checkPort == 0 else {
            let leasedAddress = apps.leasedAddress
            let hosts = state.withLock(\.configuration)?.healthCheckHosts(leasedAddress: leasedAddress)
            return await selector.run(hosts: hosts ?? ["localhost"]) { host in
                var check = UpstreamHealthCheck(port: service.checkPort, path: service.checkPath, hosts: [host])
                (check.address, check.maxStatus) = (address, 200)
                return await check.run()
            }
        }
        let probe = { await PortProbe.run(SocketAddress(ip: $0, port: service.targetPort)) }
        let result = await probe(address ?? .v4(0x7F00_0001))
        guard result == .closed else { return result == .open ? nil : .timedOut }
        // The service may listen on IPv6 only. One that listens only on the two loopback addresses is unreachable for
        // other machines.
        guard await probe(.v6(0, 1)) == .open, await probe(.v4(0x7F00_0001)) != .open else { return .connectionRefused }
        return nil
    }

    /// Logs a change of availability, at most once a minute for a flapping service.
    private func logAvailability(of port: UInt16, _ isAvailable: Bool, after wasAvailable: Bool?) {
        guard isAvailable || wasAvailable == true else { return }
        let now = MonotonicClock.now()
        let shouldLog = state.withLock { state in
            if let loggedAt = state.lastLoggedAt[port], now < loggedAt.advanced(by: .seconds(60)) { return false }
            state.lastLoggedAt[port] = now
            return true
        }
        guard shouldLog else { return }
        logger.notice("the service at port \(port) is \(isAvailable ? "on this node" : "no longer on this node")")
    }

    /// Sends the services, and the ports of the available ones, to the node thread.
    private func reportStatus() {
        let (services, availablePorts) = state.withLock { state in
            (state.services, state.services.map(\.port).filter { state.availability[$0] == true })
        }
        apps.report(services: services, localPorts: availablePorts)
    }
}
