internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import VRRP
internal import Wire

/// Standard mode: advertisements travel as packets of their own, where keepalived or a router hears them.
extension NodeLoop {
    /// Opens the way of advertisements if the mode is standard. Without it the node serves, and never leads.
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

    /// Interfaces or addresses have changed: joins the groups where the floating addresses are now, and tells the node
    /// which addresses its advertisements leave from.
    func updateVRRPTransport(at now: Instant) {
        guard vrrpTransport != nil else { return }
        var baseInterfaces: [IPAddress: Interface] = [:]
        for address in floating { baseInterfaces[address.ip] = baseInterface(of: address.ip) }
        for error in vrrpTransport?.update(baseInterfaces: baseInterfaces, floating: Set(floating.map(\.ip))) ?? [] {
            logger.warning("\(error)")
        }
        perform(node.update(primary: vrrpTransport?.primaryAddresses ?? PrimaryAddresses(), at: now))
    }

    /// Hands the node the advertisements that wait.
    func receiveAdvertisements() {
        for (advertisement, source) in vrrpTransport?.receive() ?? [] {
            perform(node.receive(advertisement, from: source, at: MonotonicClock.now()))
        }
    }

    /// A send that fails is no news: networks come and go, and each advertisement is repeated.
    func advertise(_ advertisement: Advertisement) {
        for error in vrrpTransport?.send(advertisement) ?? [] { logger.trace("\(error)") }
    }

    /// What stands against holding a floating address because nothing could be said of it in standard mode.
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
