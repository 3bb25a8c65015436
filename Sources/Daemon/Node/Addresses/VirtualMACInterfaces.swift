internal import LinuxPlatform
internal import NodeCore
internal import Wire

/// Manages one macvlan interface per virtual MAC address: a virtual router's, or the DHCP lease's. Creating one is
/// slow, so this runs on the `InterfaceManager` thread.
struct VirtualMACInterfaces {
    fileprivate struct CreatedInterface {
        let baseIndex: UInt32
        let interface: Interface
    }

    /// Why an interface couldn't be created on a base interface.
    fileprivate struct Problem {
        let baseIndex: UInt32
        let message: String
        let retryAt: Instant
    }

    /// A failed attempt creates and removes an interface, which triggers a refresh. Without this delay, retries would
    /// loop forever.
    private static let retryDelay = Duration.seconds(5)
    /// Longer, because the node works without the lease's MAC address, and its kernel may never support it.
    private static let leaseRetryDelay = Duration.seconds(300)

    /// A snapshot of the virtual interfaces and their errors, for the node thread.
    struct State: Sendable {
        /// The MAC address of each address at the last listing. An address stays on its old interface until the new
        /// one exists.
        fileprivate var macs: [IPAddress: MACAddress] = [:]
        fileprivate var created: [MACAddress: CreatedInterface] = [:]
        fileprivate var problems: [MACAddress: Problem] = [:]

        /// Returns the virtual interface for a floating address, if it has one on `base`.
        func interface(of ip: IPAddress, on base: Interface) -> Interface? {
            macs[ip].flatMap { created[$0] }.flatMap { $0.baseIndex == base.index ? $0.interface : nil }
        }

        /// Returns the index of the interface below a virtual one. Any other index is returned unchanged.
        func baseIndex(of index: UInt32) -> UInt32 {
            created.values.first { $0.interface.index == index }?.baseIndex ?? index
        }

        /// Returns why this node can't hold the address with the MAC address that `virtual_mac` demands.
        func unavailableReason(of ip: IPAddress) -> Health.Reason? {
            guard let mac = macs[ip], mac.isVirtualRouter, let problem = problems[mac] else { return nil }
            return .cannotClaim("\(problem.message). To do without it, set [floating] virtual_mac = false")
        }

        /// Why the lease's MAC address has no interface. The address then goes on the base interface.
        var leaseProblem: String? { problems.first { !$0.key.isVirtualRouter }?.value.message }

        /// When to retry a failed creation even if nothing has changed.
        var nextRetry: Instant? { problems.values.map(\.retryAt).min() }
    }

    let links: MacvlanLinks
    private(set) var state = State()

    init() throws(SystemError) { links = try MacvlanLinks() }

    /// Whether this run may have interfaces to remove.
    var isInUse: Bool { !state.macs.isEmpty || !state.created.isEmpty }

    /// Whether Bramble created this interface, in this run or an earlier one. It carries only its floating address.
    static func isVirtual(_ interface: Interface) -> Bool { interface.name.hasPrefix(MacvlanLinks.namePrefix) }

    /// Creates the missing virtual interfaces, including those that vanished with their base interface. `allInterfaces`
    /// lists all current interfaces.
    mutating func reconcile(
        _ macs: [IPAddress: MACAddress], allInterfaces: [Interface], at now: Instant,
        baseInterface: (IPAddress) -> Interface?
    ) {
        // An access point accepts only the radio's own MAC address.
        state.macs = macs.filter { baseInterface($0.key)?.medium != .wireless }
        state.created = state.created.filter { $0.value.interface.exists(in: allInterfaces) }
        let problems = state.problems
        state.problems = [:]
        for (ip, mac) in state.macs {
            guard let base = baseInterface(ip), state.created[mac]?.baseIndex != base.index else { continue }
            if let moved = state.created.removeValue(forKey: mac) { _ = links.remove(moved.interface) }
            if let problem = problems[mac], problem.baseIndex == base.index, now < problem.retryAt {
                state.problems[mac] = problem
            } else {
                createInterface(mac, isIPv4: ip.isIPv4, on: base, at: now)
            }
        }
    }

    private mutating func createInterface(_ mac: MACAddress, isIPv4: Bool, on base: Interface, at now: Instant) {
        let suffix =
            mac.isVirtualRouter ? "\(isIPv4 ? 4 : 6)-\(mac.bytes[5])" : mac.bytes.suffix(3).map(\.hexadecimal).joined()
        let name = MacvlanLinks.namePrefix + suffix
        do throws(SystemError) {
            try links.add(name, mac, isIPv4: isIPv4, on: base)
            let interface = try InterfaceList.current().first { $0.name == name }
            state.created[mac] = interface.map { CreatedInterface(baseIndex: base.index, interface: $0) }
        } catch {
            // A half-created interface would block the next attempt.
            let allInterfaces = try? InterfaceList.current()
            if let partial = allInterfaces?.first(where: { $0.name == name }) { _ = links.remove(partial) }
            state.problems[mac] = Problem(
                baseIndex: base.index, message: "\(error)",
                retryAt: now.advanced(by: mac.isVirtualRouter ? Self.retryDelay : Self.leaseRetryDelay))
        }
    }

    /// Removes the interfaces that no address needs any more, except those with the indices in `occupied`.
    mutating func removeUnused(keeping occupied: Set<UInt32>) -> [SystemError] {
        let needed = Set(state.macs.values)
        let unused = state.created.filter { !needed.contains($0.key) && !occupied.contains($0.value.interface.index) }
        for mac in unused.keys { state.created[mac] = nil }
        return unused.values.compactMap { links.remove($0.interface) }
    }

    /// Removes all virtual interfaces, including those left by an earlier run.
    mutating func removeAll(_ allInterfaces: [Interface]) -> [SystemError] {
        state.created = [:]
        return allInterfaces.filter(Self.isVirtual).compactMap { links.remove($0) }
    }
}

extension Interface {
    /// Whether the list contains an interface with the same index and name.
    fileprivate func exists(in allInterfaces: [Interface]) -> Bool {
        allInterfaces.contains { $0.index == index && $0.name == name }
    }
}
