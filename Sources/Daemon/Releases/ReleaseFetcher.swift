internal import Exchange
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import ReverseProxy
internal import ServiceLifecycle
internal import Synchronization
internal import Wire

/// Fetches releases from other nodes, and serves this node's releases to them.
final class ReleaseFetcher: Service {
    private struct FetchRequest: Sendable {
        /// Nil only cancels the current fetch.
        let release: PublishedRelease?
        /// Whether the release is to be activated next. Otherwise it is only stored.
        let isForActivation: Bool
        let sources: [Peer]
        /// The other nodes that are fetching the same release.
        let receivers: [Peer]
    }

    let exchange: Exchange
    private let releaseManager: ReleaseManager
    private let activator: ReleaseActivator
    private let mailbox: Mailbox
    private let daemonState: DaemonState
    private let logger: Logger
    private let requests: AsyncStream<FetchRequest>
    private let requestContinuation: AsyncStream<FetchRequest>.Continuation

    /// The delay before binding the port is retried.
    private static let listenRetryDelay = Duration.seconds(5)

    /// `port` is the gossip port; releases use the next TCP port. `keys` are used until the node has published its key
    /// ring.
    init(
        port: UInt16, keys: SealingKeys, activator: ReleaseActivator, apps: AppRegistry, mailbox: Mailbox,
        daemonState: DaemonState,
        logger: Logger
    ) {
        exchange = Exchange(
            port: ReleasePort.forGossipPort(port),
            localNode: { daemonState.snapshot.node?.session.node ?? NodeID(high: 0, low: 0) },
            keys: { daemonState.snapshot.node.map { $0.keyRing.sealingKeys() } ?? keys },
            store: activator.releaseManager.store,
            logger: logger, visitStatistics: { VisitCollector.encodedCounts(daemonState) },
            appPort: { [weak apps] in apps?.port(of: $0) })
        apps.exchange = exchange
        daemonState.exchange.value = exchange
        exchange.setControlHandler { await daemonState.nodeRPC.respond(to: $0) }
        (self.activator, releaseManager) = (activator, activator.releaseManager)
        self.mailbox = mailbox
        self.daemonState = daemonState
        self.logger = logger
        (requests, requestContinuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Fetches the release to activate next, and cancels any fetch in progress.
    func fetch(_ release: PublishedRelease, from sources: [SitePeer], with receivers: [SitePeer]) {
        enqueue(release, isForActivation: true, sources, receivers)
    }

    /// Fetches a release only to store a replica of it.
    func fetchInBackground(_ release: PublishedRelease, from sources: [SitePeer], with receivers: [SitePeer]) {
        enqueue(release, isForActivation: false, sources, receivers)
    }

    /// Cancels the background fetch.
    func cancelBackgroundFetch() { enqueue(nil, isForActivation: false, [], []) }

    private func enqueue(
        _ release: PublishedRelease?, isForActivation: Bool, _ sources: [SitePeer], _ receivers: [SitePeer]
    ) {
        requestContinuation.yield(
            FetchRequest(
                release: release, isForActivation: isForActivation, sources: sources.map(Self.peer),
                receivers: receivers.map(Self.peer)))
    }

    private static func peer(_ peer: SitePeer) -> Peer {
        Peer(node: peer.node, address: ReleasePort.address(forGossip: peer.address))
    }

    func run() async throws {
        let fetchRequests = requests
        await cancelWhenGracefulShutdown {
            await withTaskGroup { group in
                group.addTask { await self.listen() }
                var fetchTask: Task<Void, Never>?
                for await request in fetchRequests {
                    fetchTask?.cancel()
                    // Wait for the previous fetch to stop, because both write to the same disk.
                    await fetchTask?.value
                    fetchTask = request.release.map { release in Task { await self.execute(request, release) } }
                }
                fetchTask?.cancel()
                group.cancelAll()
            }
        }
    }

    /// Serves releases to peers, and retries while the port cannot be bound.
    private func listen() async {
        var hasLogged = false
        while !Task.isCancelled {
            daemonState.update { $0.exchangeProblem = nil }
            do {
                try await exchange.run()
            } catch {
                let problem = "this node can't give its site to the other nodes: \(error)"
                if !hasLogged { logger.error("\(problem)") }
                hasLogged = true
                daemonState.update { $0.exchangeProblem = problem }
            }
            try? await Task.sleep(for: Self.listenRetryDelay)
        }
    }

    /// Downloads a release and reports the result. If the disk is full, evicts old releases and retries.
    private func execute(_ request: FetchRequest, _ release: PublishedRelease) async {
        let id = release.edition.release
        // Newest first, because the newest release is most similar to the one being fetched.
        let stored = Set((try? releaseManager.store.releases) ?? [])
        let listed = daemonState.snapshot.node?.site.allReleases.map(\.edition.release) ?? []
        let known = listed.filter { $0 != id && stored.contains($0) }
        let reportedAt = Mutex(Instant.zero)
        do throws(FetchError) {
            let manifest = try await exchange.fetch(
                id, from: request.sources, with: request.receivers, known: known,
                // Do not start a fetch that cannot fit: every attempt wears out the SD card.
                maxBytes: request.isForActivation
                    ? Directory.freeBytes(in: releaseManager.store.path) ?? .max
                    : releaseManager.fetchBudget(for: release)
            ) { [mailbox] progress in
                guard request.isForActivation else { return }
                let now = MonotonicClock.now()
                let isReportDue = reportedAt.withLock { reportedAt in
                    guard reportedAt.advanced(by: .milliseconds(500)) <= now else { return false }
                    reportedAt = now
                    return true
                }
                if isReportDue {
                    mailbox.post(.updateSite { $0.updateFetchProgress(progress.missingBytes, of: id, at: $1) })
                }
            }
            guard request.isForActivation else {
                releaseManager.markRepaired(by: id)
                return mailbox.post(.updateSite { $0.prefetchCompleted(id, at: $1) })
            }
            releaseManager.pin(id)
            activator.stage(manifest)
        } catch {
            guard let problem = SiteProblem(error) else {
                // Delete the partial download of a release that is no longer listed.
                let isListed = daemonState.snapshot.node?.site.allReleases.contains { $0.edition.release == id } ?? true
                if !request.isForActivation, !isListed { activator.scheduleGarbageCollection([]) }
                return
            }
            logger.debug("release \(release.edition) hasn't come: \(error)")
            // A rollback has found damage before the scrubber has.
            if problem == .unreachable, stored.contains(id), daemonState.snapshot.incompleteReleases[id] == nil {
                activator.scheduleScan()
            }
            let isNeeded =
                request.isForActivation
                || daemonState.snapshot.node.map { releaseManager.requiredReleases(in: $0.site).contains(id) } ?? false
            if problem == .noSpace, isNeeded, releaseManager.evictOldestRelease() {
                activator.scheduleGarbageCollection([])
                return await execute(request, release)
            }
            mailbox.post(
                .updateSite {
                    request.isForActivation
                        ? $0.releaseFailed(id, problem, at: $1) : $0.prefetchFailed(id, problem, at: $1)
                })
        }
    }
}

extension SiteProblem {
    /// Maps a fetch error to a problem; nil if the fetch was cancelled.
    init?(_ error: FetchError) {
        switch error {
        case .cancelled: return nil
        case .unreachable, .missing: self = .unreachable
        case .damaged: self = .damaged
        case .store(let error): self.init(error)
        }
    }
}
