internal import LinuxPlatform

/// Sends the node thread's notifications to systemd, which can block.
///
/// It has a `Worker` of its own. A keep-alive that waited for other work, such as a status report whose code is still
/// on a slow card, would let the watchdog kill a healthy daemon.
final class SystemdNotifier: Sendable {
    private struct Pending: Sendable {
        var notifications: [Systemd.Notification] = []
        var isClosing: Bool = false
    }

    private let inbox: Inbox<Pending>

    init() throws(SystemError) {
        let inbox: Inbox<Pending> = try Inbox(Pending())
        self.inbox = inbox
        try Worker(name: "bramble-notify", watching: inbox.wakeUp.descriptor) {
            inbox.wakeUp.clear()
            let pending: Pending = inbox.withLock { pending in
                defer { pending.notifications = [] }
                return pending
            }
            for notification in pending.notifications { Systemd.notify(notification) }
            return pending.isClosing ? .stop : .wait(until: nil)
        }
    }

    deinit { inbox.post { $0.isClosing = true } }

    /// Queues notifications, if systemd is listening.
    func send(_ notifications: [Systemd.Notification]) {
        guard !notifications.isEmpty, Systemd.hasNotifySocket else { return }
        inbox.post { $0.notifications += notifications }
    }
}
