internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import Publishing
internal import Releases
internal import ServiceLifecycle
internal import Wire

/// Scrubs the object store: verifies every object once a day at a throttled rate, and suspect objects at once. Damaged
/// objects are fetched again from another node.
final class StoreScrubber: Service {
    private struct PendingWork: Sendable {
        /// Objects that could not be served to a client.
        var broken: [ObjectID] = []
        /// Objects that were served without verification.
        var unverified: [ObjectID] = []
        var isStopping = false
    }

    private let inbox: Inbox<PendingWork>
    private let releaseManager: ReleaseManager
    private let mailbox: Mailbox
    private let logger: Logger

    /// The interval between two of the store's 256 shards, so that a full pass takes a day.
    private static let shardInterval = Duration.seconds(24 * 3600 / 256)
    /// The read throttle: the scrubber pauses after each batch. Opening an object counts as some extra bytes.
    private static let throttle = (batchBytes: 512 << 10, bytesPerObject: 16 << 10, pauseMicroseconds: UInt32(200_000))
    /// The limit on queued objects, so that a client that requests thousands of files cannot exhaust memory.
    private static let maxPendingObjects = 1000

    init(_ releaseManager: ReleaseManager, mailbox: Mailbox, logger: Logger) throws(SystemError) {
        inbox = try Inbox(PendingWork())
        self.releaseManager = releaseManager
        self.mailbox = mailbox
        self.logger = logger
    }

    /// Queues an object that a client has requested for verification. `isBroken` means that serving it failed.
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

    /// Shutdown does not wait for the worker, because a failing SD card can block a read for minutes.
    func run() async throws {
        // Start at a random shard, so that a node that restarts daily still covers all of them.
        var next = (shard: UInt8.random(in: .min ... .max), at: MonotonicClock.now().advanced(by: Self.shardInterval))
        try Worker(name: "bramble-inspect", watching: inbox.wakeUp.descriptor, isBackground: true) { [self] in
            scrub(&next)
        }
        try? await gracefulShutdown()
        inbox.post { $0.isStopping = true }
    }

    private func scrub(_ next: inout (shard: UInt8, at: Instant)) -> Worker.Next {
        inbox.wakeUp.clear()
        let (broken, unverified) = inbox.withLock { work in
            defer { (work.broken, work.unverified) = ([], []) }
            return (work.broken, work.unverified)
        }
        verifyObjects(in: broken)
        verifyObjects(in: unverified)
        if inbox.withLock({ $0.isStopping }) { return .stop }
        // Throttle, so that repeated requests for a lost file cannot monopolize the disk.
        if !broken.isEmpty { usleep(Self.throttle.pauseMicroseconds) }
        if next.at <= MonotonicClock.now() {
            verifyObjects(in: (try? releaseManager.store.objects(inShard: next.shard)) ?? [])
            // Deleted objects do not appear in any shard, so check the manifests once per pass.
            if next.shard == 0 { reportMissingObjects() }
            next = (next.shard &+ 1, MonotonicClock.now().advanced(by: Self.shardInterval))
        }
        return .wait(until: next.at)
    }

    /// Checks the objects' hashes at the throttled rate, and reports damaged ones.
    private func verifyObjects(in objects: [ObjectID]) {
        var (bytesRead, hasScanned) = (0, false)
        let isStopping = { [inbox] in inbox.withLock { $0.isStopping } }
        for object in objects {
            bytesRead += Self.throttle.bytesPerObject
            let result = try? releaseManager.store.verify(object) { count in
                bytesRead += count
                if bytesRead >= Self.throttle.batchBytes {
                    bytesRead = 0
                    usleep(Self.throttle.pauseMicroseconds)
                }
                return !isStopping()
            }
            switch result {
            case .corrupt: reportMissingObjects()
            case .unreadable where releaseManager.isServedByAnotherNode:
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

    /// Reports releases with missing objects to the node thread, which then fetches them again.
    private func reportMissingObjects() {
        guard releaseManager.scanForMissingObjects() else { return }
        let intact = releaseManager.intactReleases
        mailbox.post(.updateSite { $0.setStoredReleases(intact, at: $1) })
    }
}
