internal import Glibc
internal import LinuxPlatform
public import Settings
internal import Wire

/// What a daemon that was killed has left: on the interfaces, and lights that are lit.
///
/// The kernel ends the lease of an address by itself, but not before a node that starts again could have told the LAN two
/// stories; an interface with a virtual MAC address has no such end.
public enum CrashCleanup {
    /// Why nothing was removed.
    public enum CleanupError: Error, Hashable, Sendable, CustomStringConvertible {
        /// The daemon has them in use.
        case daemonRunning
        /// Which addresses float is not known.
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

    /// An address that may have been left, on the interface where it is.
    struct StaleAddress: Hashable {
        let ip: IPAddress
        let interface: Interface
    }

    /// Those of these addresses that are on an interface as the daemon puts them there, alone in their network.
    static func staleAddresses(_ floating: Set<IPAddress>, in present: [Interface]) -> [StaleAddress] {
        present.flatMap { interface in
            interface.addresses.filter { $0.isHostAddress && floating.contains($0.ip) }
                .map { StaleAddress(ip: $0.ip, interface: interface) }
        }
    }

    /// Removes what is left, after the end of the daemon that has this configuration file. Answers a line for each thing
    /// that was removed, or could not be.
    public static func run(using file: ConfigurationFile) throws -> [String] {
        let readResult = file.read()
        let effective = readResult.effectiveConfiguration()
        // A file that is no good does not say where a daemon listens that goes by an older one.
        let sockets: Set = [readResult.controlSocket, effective?.node.controlSocket ?? readResult.controlSocket]
        guard sockets.allSatisfy(hasNoListener) else { throw CleanupError.daemonRunning }
        let lights = turnOffLights(effective ?? readResult.partial ?? Configuration(nodeName: ""))
        guard let configuration = effective else { throw CleanupError.invalidConfiguration(readResult.problems) }
        let leased = NodeFiles(directory: configuration.node.dataDirectory).leasedAddress()
        let floating = Set(configuration.floating.addresses + [leased].compactMap { $0 })
        let shared = try removeSharingRules(configuration, floating)
        let present = try InterfaceList.current()
        return try lights + shared + removeAddresses(floating, present) + removeVirtualMACs(present)
    }

    /// Ends what a node did for an address that another one holds. Until that one notices that the daemon is gone, it leads new
    /// connections here, and the rules lead them on: so they stay a little longer.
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

    /// Dark means dead. A kernel may keep the level of a line whose process has ended: taken once more and given back, it
    /// is low.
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

    /// Whether nobody listens at a control socket. One that listens and does not answer may be busy, and have an address.
    private static func hasNoListener(_ path: String) -> Bool {
        do throws(SystemError) {
            _ = try UnixClient(path: path, timeout: .seconds(1))
            return false
        } catch {
            return error.code == ENOENT || error.code == ECONNREFUSED
        }
    }

    private static func removeAddresses(_ floating: Set<IPAddress>, _ present: [Interface]) throws -> [String] {
        let stale = staleAddresses(floating, in: present)
        guard !stale.isEmpty else { return [] }
        let kernel = try FloatingAddresses()
        return stale.map { address in
            kernel.release(address.ip, on: address.interface.index).map(\.description)
                ?? "removed \(address.ip) from \(address.interface.name)"
        }
    }

    private static func removeVirtualMACs(_ present: [Interface]) throws -> [String] {
        let stale = present.filter(VirtualMACInterfaces.isVirtual)
        guard !stale.isEmpty else { return [] }
        var all = try VirtualMACInterfaces()
        let errors = all.removeAll(stale)
        return errors.isEmpty ? stale.map { "removed the interface \($0.name)" } : errors.map(\.description)
    }
}
