internal import LinuxPlatform
internal import Logging
internal import Synchronization
internal import Wire

/// Has Avahi publish the cluster's name on the LAN, on a thread of its own that may wait for it: the node thread only
/// leaves its wishes here.
///
/// Whatever is wrong with the bus or with Avahi, the node goes on without a name, and tries again.
final class NameService: ThreadService {
    private struct Inbox {
        var label: String?
        var wish = NameWish()
        var isEnding = false
    }

    private let port: UInt16
    private let facts: Facts
    private let logger: Logger
    private let inbox: Mutex<Inbox>
    private let wakeUp: WakeUp

    /// A service for the name `label`.local, or for none yet; the site is at `port`.
    init(label: String?, port: UInt16, facts: Facts, logger: Logger) throws(SystemError) {
        self.port = port
        self.facts = facts
        self.logger = logger
        inbox = Mutex(Inbox(label: label))
        wakeUp = try WakeUp()
    }

    /// Notes what is to be published from now on; never blocks.
    func want(_ wish: NameWish) {
        let isNew = inbox.withLock { inbox in
            defer { inbox.wish = wish }
            return inbox.wish != wish
        }
        if isNew { wakeUp.signal() }
    }

    /// Takes another name from now on, or none.
    func rename(_ label: String?) {
        inbox.withLock { $0.label = label }
        wakeUp.signal()
    }

    let threadName = "bramble-names"

    func end() {
        inbox.withLock { $0.isEnding = true }
        wakeUp.signal()
    }

    func work() {
        do {
            let poller = try Poller()
            try poller.add(wakeUp.descriptor, token: .init(0))
            var desk: NameDesk?
            while true {
                wakeUp.clear()
                let inbox = inbox.withLock { $0 }
                // Avahi takes everything back when the connection ends.
                if inbox.isEnding { return }
                if desk?.keeper.label != inbox.label { desk = inbox.label.map { newDesk($0, poller) } }
                desk?.turn(inbox.wish)
                let known = desk.map { ($0.keeper.name, $0.keeper.standing) }
                facts.update { $0.name = known }
                _ = try poller.wait(until: desk?.deadline())
            }
        } catch {
            logger.error("the cluster's name is no longer published: \(error)")
        }
    }

    private func newDesk(_ label: String, _ poller: Poller) -> NameDesk {
        var random = SystemRandomNumberGenerator()
        let keeper = NameKeeper(label: label, port: port, random: SeededGenerator(seed: random.next()))
        return NameDesk(keeper, poller: poller, logger: logger)
    }
}
