internal import Glibc
internal import LinuxPlatform
public import Settings
internal import Wire

/// What a daemon that was killed has left: on the interfaces, and lights that are lit.
///
/// The kernel ends the lease of an address by itself, but not before a node that starts again could have told the LAN two
/// stories; an interface with a virtual MAC address has no such end.
public enum Leftovers {
    /// Why nothing was removed.
    public enum Refusal: Error, Hashable, Sendable, CustomStringConvertible {
        /// The daemon has them in use.
        case daemonRuns
        /// Which addresses float is not known.
        case configuration([ConfigurationProblem])

        /// What happened, what is unaffected, and what to do.
        public var description: String {
            switch self {
            case .daemonRuns:
                "bramble is running here and uses its floating addresses, so nothing was changed. It removes them when "
                    + "you stop it: systemctl stop bramble"
            case .configuration(let problems):
                "can't tell which addresses are floating addresses, so none was removed. They disappear within a "
                    + "second.\n"
                    + problems.map(\.description).joined(separator: "\n")
            }
        }
    }

    /// An address that may have been left, on the interface where it is.
    struct Address: Hashable {
        let ip: IPAddress
        let interface: Interface
    }

    /// Those of these addresses that are on an interface as the daemon puts them there, alone in their network.
    static func addresses(_ floating: Set<IPAddress>, in present: [Interface]) -> [Address] {
        present.flatMap { interface in
            interface.addresses.filter { $0.isHost && floating.contains($0.ip) }
                .map { Address(ip: $0.ip, interface: interface) }
        }
    }

    /// Removes what is left, after the end of the daemon that has this configuration file. Answers a line for each thing
    /// that was removed, or could not be.
    public static func remove(by file: ConfigurationFile) throws -> [String] {
        let reading = file.read()
        let inForce = reading.inForce()
        // A file that is no good does not say where a daemon listens that goes by an older one.
        let sockets: Set = [reading.control, inForce?.node.control ?? reading.control]
        guard sockets.allSatisfy(isDead) else { throw Refusal.daemonRuns }
        let lights = darken(inForce ?? reading.readable ?? Configuration(nodeName: ""))
        guard let configuration = inForce else { throw Refusal.configuration(reading.problems) }
        let leased = NodeFiles(directory: configuration.node.data).leasedAddress()
        let floating = Set(configuration.floating.addresses + [leased].compactMap { $0 })
        let shared = try endSharing(configuration, floating)
        let present = try InterfaceList.current()
        return try lights + shared + removeAddresses(floating, present) + removeVirtualMACs(present)
    }

    /// Ends what a node did for an address that another one holds. Until that one notices that the daemon is gone, it leads new
    /// connections here, and the rules lead them on: so they stay a little longer.
    private static func endSharing(_ configuration: Configuration, _ floating: Set<IPAddress>) throws -> [String] {
        let port = configuration.cluster.port
        guard let filter = try? Nftables() else { return [] }
        let areInForce = try ShareRules.hasTables(port: port, in: filter)
        if areInForce {
            usleep(300_000)
            try filter.run(ShareRules.removal(port: port))
        }
        let routes = try MarkedRoutes(table: port)
        try routes.remove(floating)
        try routes.removeRules()
        return areInForce ? ["removed the rules by which this node answered together with others"] : []
    }

    /// Dark means dead. A kernel may keep the level of a line whose process has ended: taken once more and given back, it
    /// is low.
    private static func darken(_ configuration: Configuration) -> [String] {
        switch configuration.lights.output {
        case .auto: _ = try? GPIOLights(.names)
        case .gpio: _ = try? GPIOLights(.namesOrNumbers)
        case .act, .terminal, .off: break
        }
        do throws(SystemError) {
            let trigger = try ActivityLight.giveBack(note: configuration.node.lightNote)
            return trigger.map { ["set the ACT light back to its usual trigger: \($0)"] } ?? []
        } catch {
            return [error.description]
        }
    }

    /// Whether nobody listens at a control socket. One that listens and does not answer may be busy, and have an address.
    private static func isDead(_ path: String) -> Bool {
        do throws(SystemError) {
            _ = try UnixClient(path: path, timeout: .seconds(1))
            return false
        } catch {
            return error.code == ENOENT || error.code == ECONNREFUSED
        }
    }

    private static func removeAddresses(_ floating: Set<IPAddress>, _ present: [Interface]) throws -> [String] {
        let left = addresses(floating, in: present)
        guard !left.isEmpty else { return [] }
        let kernel = try FloatingAddresses()
        return left.map { address in
            kernel.release(address.ip, on: address.interface.index).map(\.description)
                ?? "removed \(address.ip) from \(address.interface.name)"
        }
    }

    private static func removeVirtualMACs(_ present: [Interface]) throws -> [String] {
        let left = present.filter(VirtualMACs.isVirtual)
        guard !left.isEmpty else { return [] }
        var all = try VirtualMACs()
        let errors = all.removeAll(left)
        return errors.isEmpty ? left.map { "removed the interface \($0.name)" } : errors.map(\.description)
    }
}
