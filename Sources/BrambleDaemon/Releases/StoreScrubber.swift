internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import Publishing
internal import Releases
internal import ServiceLifecycle
internal import Wire

/// Looks for damaged files on this node's disk: through all of them within a day, so slowly that nobody notices, and sooner where a
/// visitor could not get one. What is damaged comes again from another node.
final class StoreInspector: Service {
    private struct Work: Sendable {
        /// Visitors could not get these.
        var broken: [ObjectID] = []
        /// Visitors got these, and nobody has checked them.
        var unchecked: [ObjectID] = []
        var isEnding = false
    }

    private let inbox: Inbox<Work>
    private let holder: SiteHolder
    private let mailbox: Mailbox
    private let logger: Logger

    /// A 256th of all files is read at once: in a day, all are.
    private static let pause = Duration.seconds(24 * 3600 / 256)
    /// After so many bytes, the disk is others' for a while. A file costs something, too.
    private static let portion = (bytes: 512 << 10, file: 16 << 10, rest: 200_000 as UInt32)
    /// No more wait to be looked at: whoever asks for files by the thousand should not fill the memory.
    private static let most = 1000

    init(_ holder: SiteHolder, mailbox: Mailbox, logger: Logger) throws(SystemError) {
        inbox = try Inbox(Work())
        self.holder = holder
        self.mailbox = mailbox
        self.logger = logger
    }

    /// A visitor has asked for this file.
    func doubt(_ object: ObjectID, isBroken: Bool) {
        inbox.post { work in
            guard work.broken.count + work.unchecked.count < Self.most else { return }
            if !isBroken {
                work.unchecked.append(object)
            } else if !work.broken.contains(object) {
                work.broken.append(object)
            }
        }
    }

    /// Nobody waits for the thread at the end: a dying card may hold a read for minutes.
    func run() async throws {
        _ = try NamedThread(name: "bramble-inspect") { self.work() }
        try? await gracefulShutdown()
        inbox.post { $0.isEnding = true }
    }

    private func work() {
        // Of this thread alone.
        _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 19)
        guard let poller = try? Poller(), (try? poller.add(inbox.wakeUp.descriptor, token: .init(0))) != nil else {
            return
        }
        // A node that restarts every day gets to all of them, too.
        var next = (byte: UInt8.random(in: .min ... .max), at: MonotonicClock.now().advanced(by: Self.pause))
        while (try? poller.wait(until: next.at)) != nil {
            inbox.wakeUp.clear()
            let (broken, unchecked) = inbox.take { work in
                defer { (work.broken, work.unchecked) = ([], []) }
                return (work.broken, work.unchecked)
            }
            look(at: broken)
            look(at: unchecked)
            if inbox.take({ $0.isEnding }) { return }
            // However many ask for a file that nobody has: the disk has other things to do.
            if !broken.isEmpty { usleep(Self.portion.rest) }
            guard next.at <= MonotonicClock.now() else { continue }
            look(at: (try? holder.store.objects(beginningWith: next.byte)) ?? [])
            // Files that are gone are in no folder.
            if next.byte == 0 { findGaps() }
            next = (next.byte &+ 1, MonotonicClock.now().advanced(by: Self.pause))
        }
    }

    private func look(at objects: [ObjectID]) {
        var (read, hasSearched) = (0, false)
        let isEnding = { [inbox] in inbox.take { $0.isEnding } }
        for object in objects {
            read += Self.portion.file
            let result = try? holder.store.inspect(object) { count in
                read += count
                if read >= Self.portion.bytes {
                    read = 0
                    usleep(Self.portion.rest)
                }
                return !isEnding()
            }
            switch result {
            case .damaged: findGaps()
            case .unreadable where holder.hasCompany:
                try? holder.store.discard(object)
                findGaps()
            case .unreadable: logger.warning("a stored file can't be read: \(object). The card may be failing")
            case .missing where !hasSearched:
                findGaps()
                hasSearched = true
            case .stopped: return
            case .right, .missing, nil: break
            }
        }
    }

    /// Finds out which releases are not whole: the node then gets them again.
    private func findGaps() {
        guard holder.findGaps() else { return }
        let held = holder.held
        mailbox.post(.site { $0.hold(held, at: $1) })
    }
}
