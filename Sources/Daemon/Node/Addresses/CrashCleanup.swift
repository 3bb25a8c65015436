internal import Glibc
internal import LinuxPlatform
public import Settings
internal import Wire

/// Removes what a killed daemon has left behind: floating addresses, virtual interfaces, sharing rules and lit lights.
///
/// The kernel expires an address by itself, but a restarted node could send the LAN conflicting information before
/// that. An interface with a virtual MAC address never expires.
public enum CrashCleanup {
    /// Why the cleanup was refused.
    public enum CleanupError: Error, Hashable, Sendable, CustomStringConvertible {
        /// The daemon is running and still uses the addresses.
        case daemonRunning
        /// The configuration is invalid, so the floating addresses are unknown.
        case invalidConfiguration([ConfigurationProblem])

        /// What happened, what is unaffected, and what to do.
        public var description: String {
            switch self {
            case .daemonRunning:
                "bramble is running here and uses its floating addresses, so nothing was changed. It removes them when "
                    + "you stop it: systemctl stop bramble"
            case .invalidConfiguration(let problems):
                "can't tell which addresses are floating addresses, so none was removed. They disappear within a "
                    + "second.\n"
                    + problems.map(\.description).joined(separator: "\n")
            }
        }
    }

    /// A floating address that may have been left behind, and its interface.
    struct StaleAddress: Hashable {
        let ip: IPAddress
        let interface: Interface
    }

    /// Finds the floating addresses that are on an interface as host addresses, which is how the daemon adds them.
    static func staleAddresses(_ floating: Set<IPAddress>, in interfaces: [Interface]) -> [StaleAddress] {
        interfaces.flatMap { interface in
            interface.addresses.filter { $0.isHostAddress && floating.contains($0.ip) }
                .map { StaleAddress(ip: $0.ip, interface: interface) }
        }
    }

    /// Cleans up after the daemon with this configuration file has exited. Returns a message for each item that was
    /// removed, or couldn't be.
    public static func run(using file: ConfigurationFile) throws -> [String] {
        let readResult = file.read()
        let effective = StartupSettings(readResult)?.resolved.configuration
        // If the file is invalid, a daemon may be running with an older configuration and another socket path.
        let sockets: Set = [readResult.controlSocket, effective?.node.controlSocket ?? readResult.controlSocket]
        guard sockets.allSatisfy(hasNoListener) else { throw CleanupError.daemonRunning }
        let lightMessages = turnOffLights(effective ?? readResult.partial ?? Configuration(nodeName: ""))
        guard let configuration = effective else { throw CleanupError.invalidConfiguration(readResult.problems) }
        let leased = NodeFiles(directory: configuration.node.dataDirectory).leasedAddress()
        let floating = Set(configuration.floating.addresses + [leased].compactMap { $0 })
        let sharingMessages = try removeSharingRules(configuration, floating)
        let interfaces = try InterfaceList.current()
        return try lightMessages + sharingMessages + removeAddresses(floating, interfaces)
            + removeVirtualMACs(interfaces)
    }

    /// Removes the load sharing rules and routes, after a short delay. Until the holder notices that the daemon is
    /// gone, it still sends new connections here, and the rules forward them.
    private static func removeSharingRules(_ configuration: Configuration, _ floating: Set<IPAddress>) throws
        -> [String]
    {
        let port = configuration.cluster.port
        guard let filter = try? Nftables() else { return [] }
        let areInstalled = try ShareRules.hasTables(port: port, in: filter)
        if areInstalled {
            usleep(300_000)
            try filter.run(ShareRules.removalCommands(port: port))
        }
        let routes = try MarkedRoutes(table: port)
        try routes.remove(floating)
        try routes.removeRules()
        return areInstalled ? ["removed the rules by which this node answered together with others"] : []
    }

    /// Turns the lights off, which signals a dead node. The kernel may keep a GPIO line's level after its process
    /// exits; acquiring and releasing the line sets it low.
    private static func turnOffLights(_ configuration: Configuration) -> [String] {
        switch configuration.lights.output {
        case .auto: _ = try? GPIOLights(.names)
        case .gpio: _ = try? GPIOLights(.namesOrNumbers)
        case .act, .terminal, .off: break
        }
        do throws(SystemError) {
            let trigger = try ActivityLight.restoreTrigger(triggerFile: configuration.node.ledTriggerFile)
            return trigger.map { ["set the ACT light back to its usual trigger: \($0)"] } ?? []
        } catch {
            return [error.description]
        }
    }

    /// Whether nothing listens on the control socket. A listener that doesn't respond may just be busy and still hold
    /// an address.
    private static func hasNoListener(_ path: String) -> Bool {
        do throws(SystemError) {
            _ = try UnixClient(path: path, timeout: .seconds(1))
            return false
        } catch {
            return error.code == ENOENT || error.code == ECONNREFUSED
        }
    }

    private static func removeAddresses(_ floating: Set<IPAddress>, _ interfaces: [Interface]) throws -> [String] {
        let stale = staleAddresses(floating, in: interfaces)
        guard !stale.isEmpty else { return [] }
        let floatingAddresses = try FloatingAddresses()
        return stale.map { address in
            floatingAddresses.release(address.ip, on: address.interface.index).map(\.description)
                ?? "removed \(address.ip) from \(address.interface.name)"
        }
    }

    private static func removeVirtualMACs(_ interfaces: [Interface]) throws -> [String] {
        let stale = interfaces.filter(VirtualMACInterfaces.isVirtual)
        guard !stale.isEmpty else { return [] }
        var virtualMACs = try VirtualMACInterfaces()
        let errors = virtualMACs.removeAll(stale)
        return errors.isEmpty ? stale.map { "removed the interface \($0.name)" } : errors.map(\.description)
    }
}
