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
final class NetworkKeeper: Sendable {
    /// What is to be done, in this order.
    struct Wishes: Sendable {
        var addresses = AddressWishes()
        /// The floating addresses for which the interfaces are to be listed; nil if nobody wants to know.
        var look: [FloatingAddress]?
        var lease: LeaseWish?
        var isEnding = false
        /// Nobody waits any more, and another daemon of this process may have begun.
        var isAbandoned = false
    }

    /// What is to become of the way to the DHCP server.
    enum LeaseWish: Sendable {
        case open(on: Interface, as: MACAddress)
        case close
    }

    private let inbox: Inbox<Wishes>

    /// The lease of a floating address in seconds: the shortest that the kernel knows. A holder that dies or hangs
    /// loses the address by the kernel's own hand within it.
    static let lease: UInt32 = 1
    /// How long the end is waited for: by then the kernel has ended the leases by itself.
    private static let patience = Duration.milliseconds(1250)

    /// Starts the thread, which first takes off those of the addresses in `leftovers` that an earlier process left.
    init(
        _ configuration: Configuration, leftovers: Set<IPAddress>, groups: GossipGroups, announcer: Announcer?,
        mailbox: Mailbox, logger: Logger
    ) throws(SystemError) {
        let inbox = try Inbox(Wishes())
        self.inbox = inbox
        let work = NetworkWork(
            inbox, configuration, groups: groups, announcer: announcer, addresses: try FloatingAddresses(),
            virtualMACs: configuration.floating.virtualMAC ? try VirtualMACs() : nil, mailbox: mailbox, logger: logger)
        _ = try NamedThread(name: "bramble-network") { work.run(removing: leftovers) }
    }

    deinit { inbox.post { $0.isEnding = true } }

    /// Has an address put there, or its lease renewed. That it is refused, the mailbox says in any case.
    /// - Parameter interface: for an address that is not there yet. The LAN is told on it as soon as it is, and so is the mailbox:
    ///   a take-over waits for nothing in between.
    func claim(_ place: AddressPlace, announcingOn interface: Interface? = nil, at now: Instant) {
        inbox.post {
            $0.addresses.claim(place, .init(decidedAt: now, isAwaited: interface != nil))
            if let interface { $0.addresses.announce(place, on: interface) }
        }
    }

    /// Has the LAN told where an address is.
    func announce(_ place: AddressPlace, on interface: Interface) {
        inbox.post { $0.addresses.announce(place, on: interface) }
    }

    /// Has an address taken off.
    func release(_ place: AddressPlace) { inbox.post { $0.addresses.release(place) } }

    /// Has the interfaces listed, with all that was wished before.
    func look(for floating: [FloatingAddress]) { inbox.post { $0.look = floating } }

    /// Has the way to the DHCP server opened, in place of another, or closed. Who has a socket from here lets go of it first.
    func lease(_ wish: LeaseWish) { inbox.post { $0.lease = wish } }

    /// This is all: what waits is still done.
    func end() { inbox.post { $0.isEnding = true } }

    /// Waits until all is done, after `end`; but not for a lock that others never let go.
    func waitForEnd() {
        if !inbox.waitForEnd(until: MonotonicClock.now().advanced(by: Self.patience)) {
            inbox.post { $0.isAbandoned = true }
        }
    }
}

/// What the node thread knows of the network: the interfaces at one moment, and those with virtual MAC addresses, if there
/// are to be any.
struct NetworkView: Sendable {
    let interfaces: [Interface]
    let virtualMACs: VirtualMACs.Standing?
}

/// What the thread does. Belongs to it.
private final class NetworkWork {
    private let inbox: Inbox<NetworkKeeper.Wishes>
    private let configuration: Configuration
    private let groups: GossipGroups
    private let announcer: Announcer?
    private let addresses: FloatingAddresses
    private var virtualMACs: VirtualMACs?
    private let mailbox: Mailbox
    private let logger: Logger
    /// Where the kernel has put addresses.
    private var present: Set<AddressPlace> = []
    /// Kept here so that it is here that it is let go.
    private var leaseSocket: DHCPSocket?

    /// A take-over waits for this thread: it comes right after the node thread.
    private static let realTimePriority: Int32 = 19

    init(
        _ inbox: Inbox<NetworkKeeper.Wishes>, _ configuration: Configuration, groups: GossipGroups,
        announcer: Announcer?, addresses: FloatingAddresses, virtualMACs: VirtualMACs?, mailbox: Mailbox, logger: Logger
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
        _ = RealTime.schedule(Self.realTimePriority)
        remove(leftovers)
        while true {
            inbox.wakeUp.clear()
            while let step = inbox.take({ $0.isAbandoned ? nil : $0.addresses.next() }) { carryOut(step) }
            if let floating = inbox.take({ $0.takeLook() }) {
                look(for: floating)
            } else if let wish = inbox.take({ $0.takeLease() }) {
                carryOut(wish)
            } else if inbox.take({ $0.isEnding && ($0.isAbandoned || $0.addresses.isEmpty) }) {
                break
            } else {
                _ = inbox.wakeUp.wait(until: Instant(nanoseconds: .max))
            }
        }
        if virtualMACs != nil, !inbox.take(\.isAbandoned) { removeVirtualMACs() }
        inbox.end()
    }

    private func carryOut(_ step: AddressWishes.Step) {
        switch step {
        case .claim(let place, let claim): carryOut(claim, at: place)
        case .announce(let place, let interface):
            guard present.contains(place), let error = announcer?.announce(place.ip, on: interface) else { return }
            logger.warning("\(error)")
        case .release(let place): release(place)
        }
    }

    private func carryOut(_ claim: AddressWishes.Claim, at place: AddressPlace) {
        // The process stood still, and its node may not be the leader any more.
        guard !isVoid(claim) else { return }
        if let error = addresses.claim(place.ip, on: place.interface, validFor: NetworkKeeper.lease) {
            present.remove(place)
            return mailbox.post(.refused(place.ip, on: place.interface, "\(error)"))
        }
        present.insert(place)
        // The kernel kept it waiting, and the node thread has not renewed it meanwhile: it hangs.
        if isVoid(claim), !inbox.take({ $0.addresses.isPending(place) }) { return release(place) }
        if claim.isAwaited { mailbox.post(.claimed(place)) }
    }

    private func isVoid(_ claim: AddressWishes.Claim) -> Bool {
        claim.decidedAt.advanced(by: .seconds(Int64(NetworkKeeper.lease))) <= MonotonicClock.now()
    }

    private func release(_ place: AddressPlace) {
        present.remove(place)
        if let error = addresses.release(place.ip, on: place.interface) {
            logger.warning("\(error); the kernel removes the address within a second")
        }
    }

    private func look(for floating: [FloatingAddress]) {
        let interfaces: [Interface]
        do throws(SystemError) {
            let present = try InterfaceList.current()
            interfaces = present.filter { !VirtualMACs.isVirtual($0) }
            virtualMACs?.prepare(floating, present: present, at: MonotonicClock.now()) { [choice] in
                choice.home(of: $0, in: interfaces)
            }
        } catch {
            return mailbox.post(.looked(.failure(error)))
        }
        mailbox.post(.looked(.success(NetworkView(interfaces: interfaces, virtualMACs: virtualMACs?.standing))))
        guard !configuration.cluster.unicastOnly else { return }
        for error in groups.join(on: choice.forGossip(interfaces)) { logger.warning("\(error)") }
    }

    private func carryOut(_ wish: NetworkKeeper.LeaseWish) {
        leaseSocket = nil
        guard case .open(let interface, let mac) = wish else { return }
        do throws(SystemError) {
            let socket = try DHCPSocket(on: interface, hardwareAddress: mac)
            leaseSocket = socket
            mailbox.post(.leaseWire(.success(socket)))
        } catch {
            mailbox.post(.leaseWire(.failure(error)))
        }
    }

    private var choice: InterfaceChoice { InterfaceChoice(configuration) }

    /// Takes off what an earlier process left: its lease would end by itself, but not before this node could have
    /// told the LAN two stories.
    private func remove(_ leftovers: Set<IPAddress>) {
        guard let present = try? InterfaceList.current() else { return }
        removeVirtualMACs(present)
        for left in Leftovers.addresses(leftovers, in: present) {
            logger.notice("removing \(left.ip) from \(left.interface.name), where an earlier run left it")
            if let error = addresses.release(left.ip, on: left.interface.index) { logger.warning("\(error)") }
        }
    }

    /// Removes the interfaces with virtual MAC addresses: this run's at its end, an earlier one's at the beginning.
    private func removeVirtualMACs(_ present: [Interface]? = nil) {
        guard let present = present ?? (try? InterfaceList.current()), present.contains(where: VirtualMACs.isVirtual)
        else { return }
        var all = virtualMACs ?? (try? VirtualMACs())
        for error in all?.removeAll(present) ?? [] { logger.warning("\(error)") }
    }
}

extension NetworkKeeper.Wishes {
    fileprivate mutating func takeLook() -> [FloatingAddress]? {
        defer { look = nil }
        return isEnding ? nil : look
    }

    fileprivate mutating func takeLease() -> NetworkKeeper.LeaseWish? {
        defer { lease = nil }
        return isEnding ? nil : lease
    }
}
