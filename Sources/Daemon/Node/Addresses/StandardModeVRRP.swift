internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import VRRP
internal import Wire

/// Exchanges advertisements in standard mode: as plain VRRP packets, which keepalived or a router can receive, instead
/// of encrypted ("sealed") datagrams.
final class StandardModeVRRP {
    private let driver: NodeDriver
    private let poller: Poller
    private let interfaceManager: InterfaceManager
    private let addresses: LocalAddresses
    private let daemonState: DaemonState
    private let logger: Logger
    /// The VRRP sockets; nil until standard mode is first used, or if raw sockets aren't permitted. Back in sealed mode
    /// they stay open, in no multicast group, because closing them can block.
    private var transport: VRRPTransport?
    /// The warning that the sockets couldn't be opened.
    private var warning: String?

    init(
        _ setup: NodeSetup, driver: NodeDriver, poller: Poller, interfaceManager: InterfaceManager,
        addresses: LocalAddresses
    ) {
        (self.driver, self.poller) = (driver, poller)
        (self.interfaceManager, self.addresses) = (interfaceManager, addresses)
        (daemonState, logger) = (setup.daemonState, setup.logger)
    }

    private var isEnabled: Bool { driver.configuration.floating.mode == .standard }

    /// Opens the VRRP sockets, once per change to standard mode. If that fails, the node still serves but never leads.
    private func openTransportIfNeeded() {
        if !isEnabled, let old = warning.take() { daemonState.update { $0.limitations.removeAll { $0 == old } } }
        guard isEnabled, transport == nil, warning == nil else { return }
        do throws(SystemError) {
            let opened = try VRRPTransport(driver.configuration)
            for descriptor in opened.descriptors { try poller.add(descriptor, token: WakeSource.advertisements.token) }
            transport = opened
        } catch {
            let text =
                "this node can't become leader, because [floating] mode = \"standard\" doesn't work here: \(error)"
            warning = text
            daemonState.update { $0.limitations.append(text) }
            logger.error("\(text)")
        }
    }

    /// The number of dropped packets, by reason.
    var drops: [String: UInt64] { transport?.drops ?? [:] }

    /// Joins the VRRP multicast groups on the floating addresses' current interfaces, and tells the node the source
    /// addresses of its advertisements. Called when interfaces, addresses or settings change.
    func update(at now: Instant) {
        openTransportIfNeeded()
        guard transport != nil else { return }
        let floating = Set(driver.floatingAddresses.map(\.ip))
        var baseInterfaces: [IPAddress: Interface] = [:]
        for ip in floating where isEnabled { baseInterfaces[ip] = addresses.baseInterface(of: ip) }
        if let join = transport?.update(baseInterfaces: baseInterfaces, floating: floating) {
            interfaceManager.run { [logger] in
                for error in join() { logger.warning("\(error)") }
            }
        }
        driver.perform(driver.node.update(primary: transport?.primaryAddresses ?? PrimaryAddresses(), at: now))
    }

    /// Passes the received advertisements to the node.
    func receiveAdvertisements() {
        for (advertisement, source) in transport?.receive() ?? [] {
            driver.perform(driver.node.receive(advertisement, from: source, at: MonotonicClock.now()))
        }
    }

    /// Sends an advertisement. Errors are only traced, because networks come and go and advertisements are repeated.
    func advertise(_ advertisement: Advertisement) {
        let checksum = driver.configuration.floating.checksum
        for error in transport?.send(advertisement, checksum: checksum) ?? [] { logger.trace("\(error)") }
    }

    /// Returns why this node can't advertise a floating address in standard mode, and so must not hold it.
    func advertisingProblem(of ip: IPAddress, on interface: Interface) -> Health.Reason? {
        guard isEnabled else { return nil }
        guard let transport else {
            return .cannotClaim(
                "[floating] mode = \"standard\" needs raw sockets, and this process isn't allowed to open them")
        }
        guard transport.primaryAddresses[isIPv4: ip.isIPv4] == nil else { return nil }
        return .cannotClaim(
            ip.isIPv4
                ? "\(interface.name) has no IPv4 address of its own to send advertisements from"
                : "\(interface.name) has no IPv6 link-local address yet to send advertisements from")
    }
}
