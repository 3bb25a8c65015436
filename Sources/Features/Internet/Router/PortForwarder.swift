internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import VRRP
internal import Wire

/// Keeps the router's mappings for ports 80 and 443, while this node holds the floating address.
///
/// Routers only map ports for the sender of a request. The mappings lead to the floating address, so they stay valid
/// through a takeover, and nothing is removed when the node stops or loses the address.
actor PortForwarder {
    /// The gateway, and the floating address that it should forward to.
    private struct Route: Hashable {
        let gateway: IPAddress
        let client: IPAddress
    }

    /// The router, and the mappings that it may have from us.
    private struct Session {
        let route: Route
        let router: any Router
        var mappings: [PortMapping] = []
    }

    /// The router's mappings; nil unless this node maintains them.
    nonisolated let status = LatestValue<PortForwardingState?>(nil)
    private let node: any NodeAccess
    private let logger: Logger
    private var session: Session?
    /// The task that maintains the mappings; nil while forwarding is off. `stop` ends it.
    private var task: Task<Void, Never>?
    private var settings = Target()
    private var isStopped = false

    /// The settings that the mappings depend on.
    struct Target: Hashable {
        var mappings: [PortMapping] = []
        var floatingAddresses: [IPAddress] = []
        var usesDHCP = false
    }

    private static let pollInterval = Duration.seconds(1)
    /// The time until the next attempt after a problem.
    private static let retryInterval = Duration.seconds(10)
    /// How long a change of the settings waits for the router to remove the old mappings.
    private static let removalTimeout = Duration.seconds(2)

    init(node: any NodeAccess, logger: Logger) { (self.node, self.logger) = (node, logger) }

    /// Starts, changes or ends the forwarding. Call it while the node still holds the old floating address, because
    /// the router only lets that one remove its mappings.
    func apply(_ configuration: Configuration) async {
        let new = Target(configuration)
        guard new != settings, !isStopped else { return }
        settings = new
        await endTask()
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await self.removeObsoleteMappings() }
            group.addTask { _ = await sleepUnlessCancelled(Self.removalTimeout) }
            await group.next()
            group.cancelAll()
        }
        guard settings == new, task == nil, !isStopped else { return }
        if new.mappings.isEmpty { publish(nil) } else { task = Task { await maintain() } }
    }

    /// Ends the task, and leaves the mappings to the next holder.
    func stop() async {
        isStopped = true
        await endTask()
    }

    private func endTask() async {
        let running = task
        task = nil
        running?.cancel()
        await running?.value
    }

    private var owner: String { node.view.node?.keyFingerprint ?? "" }

    private func removeObsoleteMappings() async {
        guard let old = session else { return }
        let keepsAddress = candidates.contains(old.route.client)
        let obsolete = old.mappings.filter { !keepsAddress || !settings.mappings.contains($0) }
        session?.mappings.removeAll(where: obsolete.contains)
        for mapping in obsolete {
            do {
                try await old.router.remove(mapping, owner: owner)
                logger.notice("the router no longer forwards port \(mapping.externalPort) to \(old.route.client)")
            } catch {
                logger.warning(
                    """
                    the router didn't remove its forwarding of port \(mapping.externalPort). Most routers end it \
                    within ten minutes. Look at your router's page
                    """)
            }
        }
    }

    /// The IPv4 floating addresses, in the order of the settings.
    private var candidates: [IPAddress] {
        let leased = settings.usesDHCP ? node.view.node?.leasedAddress : nil
        return (settings.floatingAddresses + [leased].compactMap { $0 }).filter(\.isIPv4)
    }

    /// The first floating address in the network of a default gateway.
    private func findRoute() -> Route? {
        let (gateways, interfaces) = (DefaultGateway.all(), (try? InterfaceList.current()) ?? [])
        for client in candidates {
            let interface = InterfaceList.interface(for: client, in: interfaces)
            if let gateway = gateways.first(where: { interface?.prefixLength(containing: $0) != nil }) {
                return Route(gateway: gateway, client: client)
            }
        }
        return nil
    }

    private func holds(_ address: IPAddress) -> Bool {
        node.view.node?.floatingAddresses.contains { $0.address.ip == address && $0.state == .active }
            == true
    }

    private func maintain() async {
        var refreshed: (route: Route, next: Instant)?
        // The first pause lets the node thread apply the same settings.
        while await sleepUnlessCancelled(Self.pollInterval) {
            guard let route = findRoute() else {
                refreshed = nil
                // While a lease is pending, status already says that there is no address.
                let isPending = settings.usesDHCP && candidates.isEmpty
                publish(isPending ? nil : PortForwardingState(problems: [PortForwardingText.noRoute]))
                continue
            }
            guard holds(route.client) else {
                (refreshed, session) = (nil, nil)
                publish(nil)
                continue
            }
            if let refreshed, refreshed.route == route, MonotonicClock.now() < refreshed.next { continue }
            let state = await refresh(route)
            guard !Task.isCancelled, holds(route.client) else { continue }
            publish(state)
            let delay = state.problems.isEmpty ? RouterDiscovery.refreshInterval : Self.retryInterval
            refreshed = (route, MonotonicClock.now().advanced(by: delay))
        }
    }

    /// Refreshes the mappings. A router that has restarted may listen on another port, so a failure starts over once.
    private func refresh(_ route: Route) async -> PortForwardingState {
        if let known = session, known.route == route, let state = await addMappings(with: known.router, route) {
            return state
        }
        let silent = PortForwardingState(problems: [PortForwardingText.silentRouter(route.gateway, to: route.client)])
        guard let router = await RouterDiscovery.router(at: route.gateway, client: route.client) else { return silent }
        session = Session(
            route: route, router: router, mappings: session?.route == route ? session?.mappings ?? [] : [])
        return await addMappings(with: router, route) ?? silent
    }

    /// Returns nil if the router doesn't answer.
    private func addMappings(with router: any Router, _ route: Route) async -> PortForwardingState? {
        var state = PortForwardingState(protocolName: router.protocolName, client: route.client)
        for mapping in settings.mappings {
            // Noted first, because a request that is cancelled may still take effect.
            if session?.mappings.contains(mapping) == false { session?.mappings.append(mapping) }
            do {
                try await router.add(mapping, owner: owner)
                state.ports.append(mapping.externalPort)
            } catch {
                if error == .noAnswer { return nil }
                state.problems.append(PortForwardingText.failure(error, port: mapping.externalPort, to: route.client))
            }
        }
        do {
            let address = try await router.externalAddress()
            // This explains every other problem.
            if address?.isPublic != true { state.problems = [PortForwardingText.notPublic(address)] }
        } catch {
            logger.debug("the router doesn't tell its address: \(error)")
        }
        return state
    }

    private func publish(_ state: PortForwardingState?) {
        let old = status.value
        guard state != old else { return }
        status.publish(state)
        guard let state else { return }
        for problem in state.problems where old?.problems.contains(problem) != true { logger.warning("\(problem)") }
        if let status = state.status, status != old?.status { logger.notice("the router \(status.text)") }
    }
}

extension PortForwarder.Target {
    /// Empty while forwarding is off.
    fileprivate init(_ configuration: Configuration) {
        self.init()
        guard configuration.internet.forwardsPorts else { return }
        mappings = [PortMapping(externalPort: 80, internalPort: configuration.http.port)]
        if configuration.https.isEnabled {
            mappings.append(PortMapping(externalPort: 443, internalPort: configuration.https.port))
        }
        (floatingAddresses, usesDHCP) = (configuration.floating.addresses, configuration.floating.usesDHCP)
    }
}
