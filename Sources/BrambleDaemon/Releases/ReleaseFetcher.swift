internal import Exchange
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import ServiceLifecycle
internal import Synchronization
internal import WebServer
internal import Wire

/// Gets releases from other nodes, and gives them those that this node has.
final class ReleaseFetcher: Service {
    private struct Wish: Sendable {
        /// Nil: nothing is to come any more.
        let release: PublishedRelease?
        /// Whether it is to be served next; others are only to be there.
        let isNext: Bool
        let sources: [Peer]
        let receivers: [Peer]
    }

    let exchange: Exchange
    private let holder: SiteHolder
    private let activator: SiteActivator
    private let mailbox: Mailbox
    private let facts: Facts
    private let logger: Logger
    private let wishes: AsyncStream<Wish>
    private let wish: AsyncStream<Wish>.Continuation

    /// How long to wait before the port is tried again.
    private static let pause = Duration.seconds(5)

    /// `port`: that of gossip. Releases travel over the TCP port after it. `keys` are those of the start.
    init(
        port: UInt16, keys: SealingKeys, activator: SiteActivator, apps: Apps, mailbox: Mailbox, facts: Facts,
        logger: Logger
    ) {
        exchange = Exchange(
            port: ReleasePort.after(port),
            own: { facts.now.node?.session.node ?? NodeID(high: 0, low: 0) },
            keys: { facts.now.node.map { $0.keyRing.sealingKeys() } ?? keys }, store: activator.holder.store,
            logger: logger, visits: { VisitCollector.encoded(facts) }, apps: { [weak apps] in apps?.port(of: $0) })
        apps.exchange = exchange
        (self.activator, holder) = (activator, activator.holder)
        self.mailbox = mailbox
        self.facts = facts
        self.logger = logger
        (wishes, wish) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Gets the release that is to be served next, in place of whatever may be on its way.
    func fetch(_ release: PublishedRelease, from sources: [SitePeer], with receivers: [SitePeer]) {
        want(release, isNext: true, sources, receivers)
    }

    /// Gets another release, so that this node has it, too.
    func collect(_ release: PublishedRelease, from sources: [SitePeer], with receivers: [SitePeer]) {
        want(release, isNext: false, sources, receivers)
    }

    /// Another release is not wanted any more, or not now.
    func stopCollecting() { want(nil, isNext: false, [], []) }

    private func want(
        _ release: PublishedRelease?, isNext: Bool, _ sources: [SitePeer], _ receivers: [SitePeer]
    ) {
        wish.yield(
            Wish(
                release: release, isNext: isNext, sources: sources.map(Self.peer), receivers: receivers.map(Self.peer)))
    }

    private static func peer(_ peer: SitePeer) -> Peer {
        Peer(node: peer.node, address: ReleasePort.of(peer.address))
    }

    func run() async throws {
        let wishes = wishes
        await cancelWhenGracefulShutdown {
            await withTaskGroup { group in
                group.addTask { await self.listen() }
                var current: Task<Void, Never>?
                for await wish in wishes {
                    current?.cancel()
                    // The one before lets go first: both write to one disk.
                    await current?.value
                    current = wish.release.map { release in Task { await self.carryOut(wish, release) } }
                }
                current?.cancel()
                group.cancelAll()
            }
        }
    }

    /// Gives others what they ask for, for as long as the port can be had.
    private func listen() async {
        var hasTold = false
        while !Task.isCancelled {
            facts.update { $0.exchangeProblem = nil }
            do {
                try await exchange.run()
            } catch {
                let problem = "this node can't give its site to the other nodes: \(error)"
                if !hasTold { logger.error("\(problem)") }
                hasTold = true
                facts.update { $0.exchangeProblem = problem }
            }
            try? await Task.sleep(for: Self.pause)
        }
    }

    private func carryOut(_ wish: Wish, _ release: PublishedRelease) async {
        let id = release.edition.release
        // The latest first: it is most like the new one.
        let held = Set((try? holder.store.releases) ?? [])
        let listed = facts.now.node?.site.allReleases.map(\.edition.release) ?? []
        let known = listed.filter { $0 != id && held.contains($0) }
        let toldAt = Mutex(Instant.zero)
        do throws(FetchError) {
            let manifest = try await exchange.fetch(
                id, from: wish.sources, with: wish.receivers, known: known,
                // What doesn't fit is not even begun: each trial would wear out the card.
                atMost: wish.isNext ? Directory.freeBytes(in: holder.store.path) ?? .max : holder.room(for: release)
            ) { [mailbox] progress in
                guard wish.isNext else { return }
                let now = MonotonicClock.now()
                let isNews = toldAt.withLock { toldAt in
                    guard toldAt.advanced(by: .milliseconds(500)) <= now else { return false }
                    toldAt = now
                    return true
                }
                if isNews { mailbox.post(.site { $0.isMissing(progress.missingBytes, of: id, at: $1) }) }
            }
            guard wish.isNext else {
                holder.closeGaps(with: id)
                return mailbox.post(.site { $0.collected(id, at: $1) })
            }
            holder.hold(id)
            activator.prepare(manifest)
        } catch {
            guard let problem = SiteProblem(error) else {
                // What has come of a release that has left the list goes as well.
                let isListed = facts.now.node?.site.allReleases.contains { $0.edition.release == id } ?? true
                if !wish.isNext, !isListed { activator.clear([]) }
                return
            }
            logger.debug("release \(release.edition) hasn't come: \(error)")
            let isNeeded = wish.isNext || facts.now.node.map { holder.current(in: $0.site).contains(id) } ?? false
            if problem == .noSpace, isNeeded, holder.makeRoom() {
                activator.clear([])
                return await carryOut(wish, release)
            }
            mailbox.post(
                .site {
                    wish.isNext ? $0.failed(id, problem, at: $1) : $0.notCollected(id, problem, at: $1)
                })
        }
    }
}

extension SiteProblem {
    /// What a fetch that failed comes to; nil for one that nobody wants any more.
    init?(_ error: FetchError) {
        switch error {
        case .cancelled: return nil
        case .unreachable, .missing: self = .unreachable
        case .damaged: self = .damaged
        case .store(let error): self.init(error)
        }
    }
}
