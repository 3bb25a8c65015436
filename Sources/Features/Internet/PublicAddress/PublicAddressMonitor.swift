internal import Alerting
internal import FeatureKit
internal import HomeRecords
internal import LinuxPlatform
internal import Logging
internal import Settings
internal import Synchronization
internal import Wire

/// Keeps the home's public addresses current while some task watches them. Otherwise it sends nothing.
final class PublicAddressMonitor: Job, PublicAddressAccess {
    private struct State {
        var watcherCount = 0
        var finder = PublicAddressFinder(sources: [])
        var lastCheck: Instant?
        /// Whether one of the watchers is checking. The others use its result.
        var isChecking = false
        /// Why the IPv4 address is unknown or unconfirmed.
        var warning: String?
    }

    let watched = LatestValue([IPAddress]())
    private let state = Mutex(State())
    private let lookup = AddressLookup()
    private let forwarder: PortForwarder
    private let node: any NodeAccess
    private let logger: Logger

    /// How often a watcher reads the settings and the interfaces, and sees whether a check is due.
    private static let pollInterval = Duration.seconds(1)

    init(forwarder: PortForwarder, node: any NodeAccess, logger: Logger) {
        (self.forwarder, self.node, self.logger) = (forwarder, node, logger)
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        state.withLock { $0.warning }.map { [Condition(.publicAddress, message: $0)] } ?? []
    }

    var forwarding: (ports: [UInt16], problems: [String])? { forwarder.status.value.map { ($0.ports, $0.problems) } }

    func record(seenAddress: IPAddress?, byHome id: UInt64) { lookup.record(seenAddress: seenAddress, by: id) }

    func lookUp() async -> [IPAddress] { await askAllSources().addresses.all }

    func checkSoon() { state.withLock { $0.lastCheck = nil } }

    func watch(_ onChange: ([IPAddress]) async -> Void) async {
        state.withLock { $0.watcherCount += 1 }
        var reported: [IPAddress]?
        repeat {
            await refresh()
            let addresses = watched.value
            if addresses != reported, !Task.isCancelled { await onChange(addresses) }
            reported = addresses
        } while await sleepUnlessCancelled(Self.pollInterval)
        state.withLock { state in
            state.watcherCount -= 1
            guard state.watcherCount == 0 else { return }
            state = State()
            watched.publish([])
        }
    }

    /// Asks all sources now, for a command. The router is asked even if the address is fixed.
    func askAllSources() async -> (addresses: AddressPair, observations: [AddressObservation]) {
        let configuration = node.view.configuration
        let sources = Self.sources(configuration.internet)
        var finder = PublicAddressFinder(sources: sources.isEmpty ? [.router, .interface] : sources)
        await finder.check { [lookup] in await lookup.ask($0) }
        return (Self.addresses(found: finder.address, configuration), finder.observations)
    }

    private func refresh() async {
        let configuration = node.view.configuration
        let sources = configuration.ingress.usesIPv4 ? Self.sources(configuration.internet) : []
        let now = MonotonicClock.now()
        let due = state.withLock { state -> PublicAddressFinder? in
            let delay = configuration.internet.checkInterval * state.finder.intervalsUntilNextCheck
            let isDue = state.finder.sources != sources || state.lastCheck.map { $0.advanced(by: delay) <= now } ?? true
            guard isDue, !state.isChecking else { return nil }
            state.isChecking = true
            return state.finder
        }
        if var finder = due {
            finder.sources = sources
            await finder.check { [lookup] in await lookup.ask($0) }
            state.withLock { [finder] state in
                state.isChecking = false
                if !Task.isCancelled { (state.finder, state.lastCheck) = (finder, now) }
            }
            guard !Task.isCancelled else { return }
            publishWarning(of: finder)
        }
        let addresses = Self.addresses(found: state.withLock { $0.finder.address }, configuration)
        var old: [IPAddress] = []
        watched.update { (old, $0) = ($0, addresses.all) }
        for address in addresses.all where !old.contains(address) {
            logger.notice("this home's public address is \(address)")
        }
    }

    private func publishWarning(of finder: PublicAddressFinder) {
        var warning: String?
        if !finder.sources.isEmpty, !finder.isConfirmed {
            let state = finder.address.map { "can't be confirmed, so \($0) stays in use" } ?? "isn't known"
            warning = "This home's public IPv4 address \(state). `bramble check --outside` says more."
        }
        state.withLock { [warning] in $0.warning = warning }
    }

    /// The sources of the IPv4 address; empty if it is fixed.
    private static func sources(_ settings: InternetSettings) -> [AddressSource] {
        guard !settings.fixedAddresses.contains(where: \.isIPv4) else { return [] }
        let stun = settings.stunServers.map { AddressSource.stun(host: $0.host, port: $0.port) }
        return stun + [.router, .interface, .linkedHome] + settings.echoServers.map(AddressSource.echo)
    }

    private static func addresses(found ipv4: IPAddress?, _ configuration: Configuration) -> AddressPair {
        let ipv6 = IPv6Selection.address(
            floating: configuration.floating.addresses, interfaces: (try? InterfaceList.current()) ?? [],
            listening: configuration.http.addresses)
        return AddressPair(configuration.internet.fixedAddresses + [ipv4, ipv6].compactMap { $0 })
    }
}
