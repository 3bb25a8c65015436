internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Wire

/// Has the kernel change and list what interfaces have, on a thread of its own: such a call waits for the kernel's one lock over
/// all interfaces (RTNL), which others may hold for a tenth of a second, and the node thread has none to give.
///
/// What came of it goes to the mailbox. Nothing is done on this thread's own account: a lease ends by itself when the node
/// thread hangs.
final class InterfaceManager: Sendable {
    /// What is to be done, in this order.
    struct PendingRequests: Sendable {
        var addresses = AddressRequestQueue()
        /// The floating addresses for which the interfaces are to be listed; nil if nobody wants to know.
        var refresh: [FloatingAddress]?
        var dhcpSocket: DHCPSocketRequest?
        var isStopping = false
        /// Nobody waits any more, and another daemon of this process may have begun.
        var isAbandoned = false
    }

    /// What is to become of the way to the DHCP server.
    enum DHCPSocketRequest: Sendable {
        case open(on: Interface, as: MACAddress)
        case close
    }

    private let inbox: Inbox<PendingRequests>

    /// The lease of a floating address in seconds: the shortest that the kernel knows. A holder that dies or hangs
    /// loses the address by the kernel's own hand within it.
    static let addressLifetime: UInt32 = 1
    /// How long the end is waited for: by then the kernel has ended the leases by itself.
    private static let stopTimeout = Duration.milliseconds(1250)

    /// Starts the thread, which first takes off those of the addresses in `leftovers` that an earlier process left.
    init(
        _ configuration: Configuration, leftovers: Set<IPAddress>, groups: GossipGroups, announcer: AddressAnnouncer?,
        mailbox: Mailbox, logger: Logger
    ) throws(SystemError) {
        let inbox = try Inbox(PendingRequests())
        self.inbox = inbox
        let worker = InterfaceWorker(
            inbox, configuration, groups: groups, announcer: announcer, addresses: try FloatingAddresses(),
            virtualMACs: configuration.floating.usesVirtualMAC ? try VirtualMACInterfaces() : nil, mailbox: mailbox,
            logger: logger)
        _ = try NamedThread(name: "bramble-network") { worker.run(removing: leftovers) }
    }

    deinit { inbox.post { $0.isStopping = true } }

    /// Has an address put there, or its lease renewed. That it is refused, the mailbox says in any case.
    /// - Parameter interface: for an address that is not there yet. The LAN is told on it as soon as it is, and so is the mailbox:
    ///   a take-over waits for nothing in between.
    func claim(_ binding: AddressBinding, announcingOn interface: Interface? = nil, at now: Instant) {
        inbox.post {
            $0.addresses.claim(binding, .init(requestedAt: now, needsConfirmation: interface != nil))
            if let interface { $0.addresses.announce(binding, on: interface) }
        }
    }

    /// Has the LAN told where an address is.
    func announce(_ binding: AddressBinding, on interface: Interface) {
        inbox.post { $0.addresses.announce(binding, on: interface) }
    }

    /// Has an address taken off.
    func release(_ binding: AddressBinding) { inbox.post { $0.addresses.release(binding) } }

    /// Has the interfaces listed, with all that was wished before.
    func refresh(for floating: [FloatingAddress]) { inbox.post { $0.refresh = floating } }

    /// Has the way to the DHCP server opened, in place of another, or closed. Who has a socket from here lets go of it first.
    func updateDHCPSocket(_ request: DHCPSocketRequest) { inbox.post { $0.dhcpSocket = request } }

    /// This is all: what waits is still done.
    func stop() { inbox.post { $0.isStopping = true } }

    /// Waits until all is done, after `end`; but not for a lock that others never let go.
    func waitUntilStopped() {
        if !inbox.waitForStop(until: MonotonicClock.now().advanced(by: Self.stopTimeout)) {
            inbox.post { $0.isAbandoned = true }
        }
    }
}

/// What the node thread knows of the network: the interfaces at one moment, and those with virtual MAC addresses, if there
/// are to be any.
struct InterfaceSnapshot: Sendable {
    let interfaces: [Interface]
    let virtualMACs: VirtualMACInterfaces.State?
}

/// What the thread does. Belongs to it.
private final class InterfaceWorker {
    private let inbox: Inbox<InterfaceManager.PendingRequests>
    private let configuration: Configuration
    private let groups: GossipGroups
    private let announcer: AddressAnnouncer?
    private let addresses: FloatingAddresses
    private var virtualMACs: VirtualMACInterfaces?
    private let mailbox: Mailbox
    private let logger: Logger
    /// Where the kernel has put addresses.
    private var assigned: Set<AddressBinding> = []
    /// Kept here so that it is here that it is let go.
    private var dhcpSocket: DHCPSocket?

    /// A take-over waits for this thread: it comes right after the node thread.
    private static let realTimePriority: Int32 = 19

    init(
        _ inbox: Inbox<InterfaceManager.PendingRequests>, _ configuration: Configuration, groups: GossipGroups,
        announcer: AddressAnnouncer?, addresses: FloatingAddresses, virtualMACs: VirtualMACInterfaces?,
        mailbox: Mailbox, logger: Logger
    ) {
        self.inbox = inbox
        self.configuration = configuration
        self.groups = groups
        self.announcer = announcer
        self.addresses = addresses
        self.virtualMACs = virtualMACs
        self.mailbox = mailbox
        self.logger = logger
    }

    func run(removing leftovers: Set<IPAddress>) {
        _ = RealTime.setPriority(Self.realTimePriority)
        removeLeftovers(leftovers)
        while true {
            inbox.wakeUp.clear()
            while let step = inbox.withLock({ $0.isAbandoned ? nil : $0.addresses.next() }) { execute(step) }
            if let floating = inbox.withLock({ $0.takeRefresh() }) {
                listInterfaces(for: floating)
            } else if let request = inbox.withLock({ $0.takeDHCPSocketRequest() }) {
                execute(request)
            } else if inbox.withLock({ $0.isStopping && ($0.isAbandoned || $0.addresses.isEmpty) }) {
                break
            } else {
                _ = inbox.wakeUp.wait(until: Instant(nanoseconds: .max))
            }
        }
        if virtualMACs != nil, !inbox.withLock(\.isAbandoned) { removeVirtualMACs() }
        inbox.markStopped()
    }

    private func execute(_ step: AddressRequestQueue.Step) {
        switch step {
        case .claim(let binding, let claim): execute(claim, at: binding)
        case .announce(let binding, let interface):
            guard assigned.contains(binding), let error = announcer?.announce(binding.ip, on: interface) else { return }
            logger.warning("\(error)")
        case .release(let binding): release(binding)
        }
    }

    private func execute(_ claim: AddressRequestQueue.Claim, at binding: AddressBinding) {
        // The process stood still, and its node may not be the leader any more.
        guard !isExpired(claim) else { return }
        if let error = addresses.claim(binding.ip, on: binding.interface, validFor: InterfaceManager.addressLifetime) {
            assigned.remove(binding)
            return mailbox.post(.claimFailed(binding.ip, on: binding.interface, "\(error)"))
        }
        assigned.insert(binding)
        // The kernel kept it waiting, and the node thread has not renewed it meanwhile: it hangs.
        if isExpired(claim), !inbox.withLock({ $0.addresses.isPending(binding) }) { return release(binding) }
        if claim.needsConfirmation { mailbox.post(.claimConfirmed(binding)) }
    }

    private func isExpired(_ claim: AddressRequestQueue.Claim) -> Bool {
        claim.requestedAt.advanced(by: .seconds(Int64(InterfaceManager.addressLifetime))) <= MonotonicClock.now()
    }

    private func release(_ binding: AddressBinding) {
        assigned.remove(binding)
        if let error = addresses.release(binding.ip, on: binding.interface) {
            logger.warning("\(error); the kernel removes the address within a second")
        }
    }

    private func listInterfaces(for floating: [FloatingAddress]) {
        let interfaces: [Interface]
        do throws(SystemError) {
            let present = try InterfaceList.current()
            interfaces = present.filter { !VirtualMACInterfaces.isVirtual($0) }
            virtualMACs?.reconcile(floating, present: present, at: MonotonicClock.now()) { [interfaceSelector] in
                interfaceSelector.interface(for: $0, in: interfaces)
            }
        } catch {
            return mailbox.post(.interfacesListed(.failure(error)))
        }
        mailbox.post(
            .interfacesListed(.success(InterfaceSnapshot(interfaces: interfaces, virtualMACs: virtualMACs?.state))))
        guard !configuration.cluster.unicastOnly else { return }
        for error in groups.join(on: interfaceSelector.gossipInterfaces(interfaces)) { logger.warning("\(error)") }
    }

    private func execute(_ request: InterfaceManager.DHCPSocketRequest) {
        dhcpSocket = nil
        guard case .open(let interface, let mac) = request else { return }
        do throws(SystemError) {
            let socket = try DHCPSocket(on: interface, hardwareAddress: mac)
            dhcpSocket = socket
            mailbox.post(.dhcpSocketOpened(.success(socket)))
        } catch {
            mailbox.post(.dhcpSocketOpened(.failure(error)))
        }
    }

    private var interfaceSelector: InterfaceSelector { InterfaceSelector(configuration) }

    /// Takes off what an earlier process left: its lease would end by itself, but not before this node could have
    /// told the LAN two stories.
    private func removeLeftovers(_ leftovers: Set<IPAddress>) {
        guard let present = try? InterfaceList.current() else { return }
        removeVirtualMACs(present)
        for stale in CrashCleanup.staleAddresses(leftovers, in: present) {
            logger.notice("removing \(stale.ip) from \(stale.interface.name), where an earlier run left it")
            if let error = addresses.release(stale.ip, on: stale.interface.index) { logger.warning("\(error)") }
        }
    }

    /// Removes the interfaces with virtual MAC addresses: this run's at its end, an earlier one's at the beginning.
    private func removeVirtualMACs(_ present: [Interface]? = nil) {
        guard let present = present ?? (try? InterfaceList.current()),
            present.contains(where: VirtualMACInterfaces.isVirtual)
        else { return }
        var all = virtualMACs ?? (try? VirtualMACInterfaces())
        for error in all?.removeAll(present) ?? [] { logger.warning("\(error)") }
    }
}

extension InterfaceManager.PendingRequests {
    fileprivate mutating func takeRefresh() -> [FloatingAddress]? {
        defer { refresh = nil }
        return isStopping ? nil : refresh
    }

    fileprivate mutating func takeDHCPSocketRequest() -> InterfaceManager.DHCPSocketRequest? {
        defer { dhcpSocket = nil }
        return isStopping ? nil : dhcpSocket
    }
}
