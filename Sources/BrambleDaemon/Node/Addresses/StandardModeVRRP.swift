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
    private let addresses: LocalAddresses
    private let configuration: Configuration
    private let logger: Logger
    /// The VRRP sockets of standard mode; nil in sealed mode, or if raw sockets aren't permitted.
    private var transport: VRRPTransport?

    init(_ setup: NodeSetup, driver: NodeDriver, addresses: LocalAddresses, transport: VRRPTransport?) {
        (self.driver, self.addresses, self.transport) = (driver, addresses, transport)
        (configuration, logger) = (setup.configuration, setup.logger)
    }

    /// Opens the VRRP sockets in standard mode. If that fails, the node still serves but never leads.
    static func makeTransport(_ setup: NodeSetup) -> VRRPTransport? {
        guard setup.configuration.floating.mode == .standard else { return nil }
        do throws(SystemError) {
            return try VRRPTransport(setup.configuration)
        } catch {
            let warning =
                "this node can't become leader, because [floating] mode = \"standard\" doesn't work here: \(error)"
            setup.daemonState.update { $0.warnings.append(warning) }
            setup.logger.error("\(warning)")
            return nil
        }
    }

    /// The number of dropped packets, by reason.
    var drops: [String: UInt64] { transport?.drops ?? [:] }

    /// Joins the VRRP multicast groups on the floating addresses' current interfaces, and tells the node the source
    /// addresses of its advertisements. Called when interfaces or addresses change.
    func update(at now: Instant) {
        guard transport != nil else { return }
        var baseInterfaces: [IPAddress: Interface] = [:]
        for address in driver.floatingAddresses { baseInterfaces[address.ip] = addresses.baseInterface(of: address.ip) }
        for error in transport?.update(
            baseInterfaces: baseInterfaces, floating: Set(driver.floatingAddresses.map(\.ip))) ?? []
        {
            logger.warning("\(error)")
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
        for error in transport?.send(advertisement) ?? [] { logger.trace("\(error)") }
    }

    /// Returns why this node can't advertise a floating address in standard mode, and so must not hold it.
    func advertisingProblem(of ip: IPAddress, on interface: Interface) -> Health.Reason? {
        guard configuration.floating.mode == .standard else { return nil }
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
