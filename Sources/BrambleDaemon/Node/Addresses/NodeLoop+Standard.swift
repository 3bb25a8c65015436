internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import VRRP
internal import Wire

/// Standard mode: advertisements are plain VRRP packets, which keepalived or a router can receive.
extension NodeLoop {
    /// Opens the VRRP sockets in standard mode. If that fails, the node still serves but never leads.
    static func makeVRRPTransport(_ setup: NodeSetup) -> VRRPTransport? {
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

    /// Joins the VRRP multicast groups on the floating addresses' current interfaces, and tells the node the source
    /// addresses of its advertisements. Called when interfaces or addresses change.
    func updateVRRPTransport(at now: Instant) {
        guard vrrpTransport != nil else { return }
        var baseInterfaces: [IPAddress: Interface] = [:]
        for address in driver.floating { baseInterfaces[address.ip] = addresses.baseInterface(of: address.ip) }
        for error in vrrpTransport?.update(baseInterfaces: baseInterfaces, floating: Set(driver.floating.map(\.ip)))
            ?? []
        {
            logger.warning("\(error)")
        }
        driver.perform(driver.node.update(primary: vrrpTransport?.primaryAddresses ?? PrimaryAddresses(), at: now))
    }

    /// Passes the received advertisements to the node.
    func receiveAdvertisements() {
        for (advertisement, source) in vrrpTransport?.receive() ?? [] {
            driver.perform(driver.node.receive(advertisement, from: source, at: MonotonicClock.now()))
        }
    }

    /// Sends an advertisement. Errors are only traced, because networks come and go and advertisements are repeated.
    func advertise(_ advertisement: Advertisement) {
        for error in vrrpTransport?.send(advertisement) ?? [] { logger.trace("\(error)") }
    }

    /// Returns why this node can't advertise a floating address in standard mode, and so must not hold it.
    func advertisingProblem(of ip: IPAddress, on interface: Interface) -> Health.Reason? {
        guard setup.configuration.floating.mode == .standard else { return nil }
        guard let vrrpTransport else {
            return .cannotClaim(
                "[floating] mode = \"standard\" needs raw sockets, and this process isn't allowed to open them")
        }
        guard vrrpTransport.primaryAddresses[isIPv4: ip.isIPv4] == nil else { return nil }
        return .cannotClaim(
            ip.isIPv4
                ? "\(interface.name) has no IPv4 address of its own to send advertisements from"
                : "\(interface.name) has no IPv6 link-local address yet to send advertisements from")
    }
}
