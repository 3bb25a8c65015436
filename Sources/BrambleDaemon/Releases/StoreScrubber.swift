internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import Publishing
internal import Releases
internal import ServiceLifecycle
internal import Wire

/// Looks for damaged files on this node's disk: through all of them within a day, so slowly that nobody notices, and sooner where a
/// visitor could not get one. What is damaged comes again from another node.
final class StoreScrubber: Service {
    private struct PendingWork: Sendable {
        /// Visitors could not get these.
        var broken: [ObjectID] = []
        /// Visitors got these, and nobody has checked them.
        var unverified: [ObjectID] = []
        var isStopping = false
    }

    private let inbox: Inbox<PendingWork>
    private let releaseManager: ReleaseManager
    private let mailbox: Mailbox
    private let logger: Logger

    /// A 256th of all files is read at once: in a day, all are.
    private static let shardInterval = Duration.seconds(24 * 3600 / 256)
    /// After so many bytes, the disk is others' for a while. A file costs something, too.
    private static let throttle = (bytes: 512 << 10, file: 16 << 10, rest: 200_000 as UInt32)
    /// No more wait to be looked at: whoever asks for files by the thousand should not fill the memory.
    private static let maxPendingObjects = 1000

    init(_ releaseManager: ReleaseManager, mailbox: Mailbox, logger: Logger) throws(SystemError) {
        inbox = try Inbox(PendingWork())
        self.releaseManager = releaseManager
        self.mailbox = mailbox
        self.logger = logger
    }

    /// A visitor has asked for this file.
    func scheduleVerification(_ object: ObjectID, isBroken: Bool) {
        inbox.post { work in
            guard work.broken.count + work.unverified.count < Self.maxPendingObjects else { return }
            if !isBroken {
                work.unverified.append(object)
            } else if !work.broken.contains(object) {
                work.broken.append(object)
            }
        }
    }

    /// Nobody waits for the thread at the end: a dying card may hold a read for minutes.
    func run() async throws {
        _ = try NamedThread(name: "bramble-inspect") { self.runScrubLoop() }
        try? await gracefulShutdown()
        inbox.post { $0.isStopping = true }
    }

    private func runScrubLoop() {
        // Of this thread alone.
        _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 19)
        guard let poller = try? Poller(), (try? poller.add(inbox.wakeUp.descriptor, token: .init(0))) != nil else {
            return
        }
        // A node that restarts every day gets to all of them, too.
        var next = (byte: UInt8.random(in: .min ... .max), at: MonotonicClock.now().advanced(by: Self.shardInterval))
        while (try? poller.wait(until: next.at)) != nil {
            inbox.wakeUp.clear()
            let (broken, unverified) = inbox.withLock { work in
                defer { (work.broken, work.unverified) = ([], []) }
                return (work.broken, work.unverified)
            }
            verifyObjects(in: broken)
            verifyObjects(in: unverified)
            if inbox.withLock({ $0.isStopping }) { return }
            // However many ask for a file that nobody has: the disk has other things to do.
            if !broken.isEmpty { usleep(Self.throttle.rest) }
            guard next.at <= MonotonicClock.now() else { continue }
            verifyObjects(in: (try? releaseManager.store.objects(inShard: next.byte)) ?? [])
            // Files that are gone are in no folder.
            if next.byte == 0 { reportMissingObjects() }
            next = (next.byte &+ 1, MonotonicClock.now().advanced(by: Self.shardInterval))
        }
    }

    private func verifyObjects(in objects: [ObjectID]) {
        var (bytesRead, hasScanned) = (0, false)
        let isStopping = { [inbox] in inbox.withLock { $0.isStopping } }
        for object in objects {
            bytesRead += Self.throttle.file
            let result = try? releaseManager.store.verify(object) { count in
                bytesRead += count
                if bytesRead >= Self.throttle.bytes {
                    bytesRead = 0
                    usleep(Self.throttle.rest)
                }
                return !isStopping()
            }
            switch result {
            case .corrupt: reportMissingObjects()
            case .unreadable where releaseManager.hasReplica:
                try? releaseManager.store.discard(object)
                reportMissingObjects()
            case .unreadable: logger.warning("a stored file can't be read: \(object). The card may be failing")
            case .missing where !hasScanned:
                reportMissingObjects()
                hasScanned = true
            case .cancelled: return
            case .valid, .missing, nil: break
            }
        }
    }

    /// Finds out which releases are not whole: the node then gets them again.
    private func reportMissingObjects() {
        guard releaseManager.scanForMissingObjects() else { return }
        let intact = releaseManager.intactReleases
        mailbox.post(.updateSite { $0.setStoredReleases(intact, at: $1) })
    }
}
