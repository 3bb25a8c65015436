internal import LinuxPlatform
internal import Logging
internal import Settings
internal import Wire

/// Lists interfaces and changes their addresses on its own thread. These calls take the kernel's global RTNL lock,
/// which others may hold for 100 ms: too long for the node thread to wait.
///
/// Results are posted to the mailbox. This thread never renews an address on its own, so addresses expire if the node
/// thread hangs.
final class InterfaceManager: Sendable {
    /// The pending work, in the order in which it is executed.
    struct PendingRequests: Sendable {
        var addresses = AddressRequestQueue()
        var calls: [@Sendable () -> Void] = []
        var refresh: RefreshRequest?
        var dhcpSocket: DHCPSocketRequest?
        var isStopping = false
        /// Whether the wait for the thread has timed out. The thread must then change nothing, because the daemon may
        /// have restarted in this process.
        var isAbandoned = false
    }

    /// A request to list the interfaces, with the settings in force.
    struct RefreshRequest: Sendable {
        var selector: InterfaceSelector
        /// The addresses that need an interface with a virtual MAC address.
        var virtualMACAddresses: [IPAddress: MACAddress]
    }

    /// A request to open or close the DHCP socket.
    enum DHCPSocketRequest: Sendable {
        case open(on: Interface, as: MACAddress, fromOwnMAC: Bool)
        case close
    }

    private let inbox: Inbox<PendingRequests>

    /// The lifetime of a floating address in seconds, the shortest that the kernel supports. If the holder dies or
    /// hangs, the kernel removes the address within this time.
    static let addressLifetime: UInt32 = 1
    /// How long to wait for the thread to exit. By then the kernel has expired the addresses anyway.
    private static let stopTimeout = Duration.milliseconds(1250)

    /// Starts the thread, which first removes any addresses in `leftovers` that an earlier process left behind.
    init(
        _ configuration: Configuration, leftovers: Set<IPAddress>, groups: GossipGroups, announcer: AddressAnnouncer?,
        mailbox: Mailbox, logger: Logger
    ) throws(SystemError) {
        let inbox = try Inbox(PendingRequests())
        self.inbox = inbox
        let worker = InterfaceWorker(
            inbox, groups: configuration.cluster.unicastOnly ? nil : groups, announcer: announcer,
            addresses: try FloatingAddresses(),
            virtualMACs: try VirtualMACInterfaces(), mailbox: mailbox,
            logger: logger)
        _ = try NamedThread(name: "bramble-network") { worker.run(removing: leftovers) }
    }

    deinit { inbox.post { $0.isStopping = true } }

    /// Requests that an address be added or renewed. A failure is always posted to the mailbox.
    /// - Parameter interface: set for a new address. As soon as it is added, it is announced there and confirmed to the
    ///   mailbox, so that a failover needs no extra round trip.
    func claim(_ binding: AddressBinding, announcingOn interface: Interface? = nil, at now: Instant) {
        inbox.post {
            $0.addresses.claim(binding, .init(requestedAt: now, needsConfirmation: interface != nil))
            if let interface { $0.addresses.announce(binding, on: interface) }
        }
    }

    /// Requests that an address be announced to the LAN.
    func announce(_ binding: AddressBinding, on interface: Interface) {
        inbox.post { $0.addresses.announce(binding, on: interface) }
    }

    /// Requests that an address be removed.
    func release(_ binding: AddressBinding) { inbox.post { $0.addresses.release(binding) } }

    /// Requests a listing of the interfaces, after all pending address changes.
    func refresh(_ request: RefreshRequest) { inbox.post { $0.refresh = request } }

    /// Requests a call that may wait for the RTNL lock, such as joining a multicast group.
    func run(_ call: @escaping @Sendable () -> Void) { inbox.post { $0.calls.append(call) } }

    /// Requests that the DHCP socket be opened, replacing any other, or closed. The caller must first drop its
    /// reference to the old socket.
    func updateDHCPSocket(_ request: DHCPSocketRequest) { inbox.post { $0.dhcpSocket = request } }

    /// Tells the thread to exit after the pending address changes.
    func stop() { inbox.post { $0.isStopping = true } }

    /// Waits for the thread to exit after `stop`. Gives up after `stopTimeout`, in case the RTNL lock is never
    /// released.
    func waitUntilStopped() {
        if !inbox.waitForStop(until: MonotonicClock.now().advanced(by: Self.stopTimeout)) {
            inbox.post { $0.isAbandoned = true }
        }
    }
}

/// The network interfaces at one moment, including those with virtual MAC addresses if they are configured.
struct InterfaceSnapshot: Sendable {
    let interfaces: [Interface]
    let virtualMACs: VirtualMACInterfaces.State
}

/// Executes the requests of `InterfaceManager`. Confined to its thread.
private final class InterfaceWorker {
    private let inbox: Inbox<InterfaceManager.PendingRequests>
    /// Nil if gossip uses no multicast.
    private let groups: GossipGroups?
    private let announcer: AddressAnnouncer?
    private let addresses: FloatingAddresses
    private var virtualMACs: VirtualMACInterfaces
    private let mailbox: Mailbox
    private let logger: Logger
    /// The addresses that the kernel has added.
    private var assigned: Set<AddressBinding> = []
    /// Retained here so that the socket is closed on this thread.
    private var dhcpSocket: DHCPSocket?

    /// Just below the node thread's priority, because a failover waits for this thread.
    private static let realTimePriority: Int32 = 19

    init(
        _ inbox: Inbox<InterfaceManager.PendingRequests>, groups: GossipGroups?,
        announcer: AddressAnnouncer?, addresses: FloatingAddresses, virtualMACs: VirtualMACInterfaces,
        mailbox: Mailbox, logger: Logger
    ) {
        self.inbox = inbox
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
            if let call = inbox.withLock({ $0.takeCall() }) {
                call()
            } else if let request = inbox.withLock({ $0.takeRefresh() }) {
                listInterfaces(request)
            } else if let request = inbox.withLock({ $0.takeDHCPSocketRequest() }) {
                execute(request)
            } else if inbox.withLock({ $0.isStopping && ($0.isAbandoned || $0.addresses.isEmpty) }) {
                break
            } else {
                _ = inbox.wakeUp.wait(until: Instant(nanoseconds: .max))
            }
        }
        if virtualMACs.isInUse, !inbox.withLock(\.isAbandoned) { removeVirtualMACs() }
        inbox.markStopped()
    }

    private func execute(_ step: AddressRequestQueue.Step) {
        switch step {
        case .claim(let binding, let claim): execute(claim, at: binding)
        case .announce(let binding, let interface):
            // udev applies the system's sysctls at some time after a link is created.
            if VirtualMACInterfaces.isVirtual(interface) {
                try? virtualMACs.links.loosenReversePathFilter(interface.name)
            }
            guard assigned.contains(binding), let error = announcer?.announce(binding.ip, on: interface) else { return }
            logger.warning("\(error)")
        case .release(let binding): release(binding)
        }
    }

    private func execute(_ claim: AddressRequestQueue.Claim, at binding: AddressBinding) {
        // The process was stalled, so the node may no longer be the leader.
        guard !isExpired(claim) else { return }
        if let error = addresses.claim(binding.ip, on: binding.interface, validFor: InterfaceManager.addressLifetime) {
            assigned.remove(binding)
            return mailbox.post(.claimFailed(binding.ip, on: binding.interface, "\(error)"))
        }
        assigned.insert(binding)
        // The claim expired while the kernel blocked, and the node thread hasn't renewed it, so that thread is hung.
        if isExpired(claim), !inbox.withLock({ $0.addresses.isPending(binding) }) { return release(binding) }
        if claim.needsConfirmation { mailbox.post(.claimConfirmed(binding)) }
    }

    /// Whether the claim is older than an address's lifetime.
    private func isExpired(_ claim: AddressRequestQueue.Claim) -> Bool {
        claim.requestedAt.advanced(by: .seconds(Int64(InterfaceManager.addressLifetime))) <= MonotonicClock.now()
    }

    private func release(_ binding: AddressBinding) {
        assigned.remove(binding)
        if let error = addresses.release(binding.ip, on: binding.interface) {
            logger.warning("\(error); the kernel removes the address within a second")
        }
    }

    private func listInterfaces(_ request: InterfaceManager.RefreshRequest) {
        let interfaces: [Interface]
        do throws(SystemError) {
            let allInterfaces = try InterfaceList.current()
            interfaces = allInterfaces.filter { !VirtualMACInterfaces.isVirtual($0) }
            virtualMACs.reconcile(
                request.virtualMACAddresses, allInterfaces: allInterfaces, at: MonotonicClock.now()
            ) { request.selector.interface(for: $0, in: interfaces) }
        } catch {
            return mailbox.post(.interfacesListed(.failure(error)))
        }
        mailbox.post(
            .interfacesListed(.success(InterfaceSnapshot(interfaces: interfaces, virtualMACs: virtualMACs.state))))
        let errors =
            virtualMACs.removeUnused(keeping: Set(assigned.map(\.interface)))
            + (groups?.join(on: request.selector.gossipInterfaces(interfaces)) ?? [])
        for error in errors { logger.warning("\(error)") }
    }

    private func execute(_ request: InterfaceManager.DHCPSocketRequest) {
        dhcpSocket = nil
        guard case .open(let interface, let mac, let fromOwnMAC) = request else { return }
        do throws(SystemError) {
            let socket = try DHCPSocket(on: interface, hardwareAddress: mac, fromOwnMAC: fromOwnMAC)
            dhcpSocket = socket
            mailbox.post(.dhcpSocketOpened(.success(socket)))
        } catch {
            mailbox.post(.dhcpSocketOpened(.failure(error)))
        }
    }

    /// Removes what an earlier process left behind. The addresses would expire by themselves, but this node could send
    /// the LAN conflicting information before that.
    private func removeLeftovers(_ leftovers: Set<IPAddress>) {
        guard let allInterfaces = try? InterfaceList.current() else { return }
        removeVirtualMACs(allInterfaces)
        for stale in CrashCleanup.staleAddresses(leftovers, in: allInterfaces) {
            logger.notice("removing \(stale.ip) from \(stale.interface.name), where an earlier run left it")
            if let error = addresses.release(stale.ip, on: stale.interface.index) { logger.warning("\(error)") }
        }
    }

    /// Removes the interfaces with virtual MAC addresses: an earlier run's at startup, and this run's at shutdown.
    private func removeVirtualMACs(_ allInterfaces: [Interface]? = nil) {
        guard let allInterfaces = allInterfaces ?? (try? InterfaceList.current()) else { return }
        for error in virtualMACs.removeAll(allInterfaces) { logger.warning("\(error)") }
    }
}

extension InterfaceManager.PendingRequests {
    fileprivate mutating func takeCall() -> (@Sendable () -> Void)? {
        isStopping || calls.isEmpty ? nil : calls.removeFirst()
    }

    fileprivate mutating func takeRefresh() -> InterfaceManager.RefreshRequest? {
        defer { refresh = nil }
        return isStopping ? nil : refresh
    }

    fileprivate mutating func takeDHCPSocketRequest() -> InterfaceManager.DHCPSocketRequest? {
        defer { dhcpSocket = nil }
        return isStopping ? nil : dhcpSocket
    }
}
