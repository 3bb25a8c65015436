internal import FeatureKit
internal import HomeLink
internal import HomeRecords
internal import Homes
internal import Logging
internal import Synchronization
internal import Wire

/// One connection to a home. It exchanges the list of homes, and hands the link to the other jobs for as long as both
/// homes agree that they are linked.
final class PeerSession: Sendable {
    private let context: LinkContext
    private let peer: HomeID
    private let connection: LinkConnection
    private let reporter: LinkReporter
    /// Whether the peer's last list has both homes as linked.
    private let isAccepted = LatestValue(false)
    private let isServing = LatestValue(false)

    /// How long a connection stays open while the homes aren't linked. That is enough to tell of a removal.
    private static let unlinkedTimeout = Duration.seconds(20)
    /// After this many announcements, only one a second is read, because each may cause a write.
    private static let announcementBurst = 16

    init(_ context: LinkContext, peer: HomeID, _ connection: LinkConnection, reporter: LinkReporter) {
        (self.context, self.peer, self.connection, self.reporter) = (context, peer, connection, reporter)
    }

    /// Runs until the connection ends or the task is cancelled, and closes the connection.
    func run() async {
        let (links, changes) = (
            context.links, AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        )
        await withDiscardingTaskGroup { group in
            group.addTask { for await _ in links.stored.values() { changes.continuation.yield() } }
            group.addTask {
                for await _ in self.context.daemon.publicAddress.watched.values() { changes.continuation.yield() }
            }
            group.addTask { await self.announce(on: changes.stream) }
            group.addTask { await self.serveWhileLinked() }
            group.addTask {
                await self.isServing.run(forEach: { $0 ? nil : true }) { _ in
                    if await sleepUnlessCancelled(Self.unlinkedTimeout) { self.connection.close() }
                }
            }
            await receiveAnnouncements()
            connection.close()
            group.cancelAll()
        }
        context.daemon.publicAddress.record(seenAddress: nil, byHome: peer.value)
    }

    private func announce(on changes: AsyncStream<Void>) async {
        var last: HomeMessage?
        for await _ in changes {
            guard let message = context.links.linked.map(announcement), message != last else { continue }
            last = message
            try? await connection.send(message.encoded, on: .homes)
        }
    }

    private func announcement(_ linked: LinkedHomes) -> HomeMessage {
        guard linked.other(peer) != nil else { return .announcement(.init(list: linked.list(for: peer))) }
        let addresses = context.daemon.publicAddress.watched.value.map(linked.own.address)
        return .announcement(
            .init(list: linked.list(for: peer), publicAddresses: addresses, seenAddress: connection.sourceAddress))
    }

    private func receiveAnnouncements() async {
        var count = 0
        while let bytes = try? await connection.receive(on: .homes), let message = try? HomeMessage(decoding: bytes) {
            guard case .announcement(let announcement) = message else { continue }
            do { try await merge(announcement.list) } catch { return reporter.setProblem("\(error)") }
            guard let linked = context.links.linked, let home = linked.other(peer) else { continue }
            let isLinked = [linked.own.id, peer].allSatisfy { announcement.list[$0]?.isRemoved == false }
            if isLinked {
                let source = connection.sourceAddress.flatMap { $0.isPublic && !home.addresses.isEmpty ? $0 : nil }
                reporter.setAddresses(reported: announcement.publicAddresses, seen: source.map(home.address))
                context.daemon.publicAddress.record(seenAddress: announcement.seenAddress, byHome: peer.value)
            } else {
                reporter.setProblem("It says that this home was removed.")
            }
            isAccepted.publish(isLinked)
            count += 1
            if count > Self.announcementBurst { _ = await sleepUnlessCancelled(.seconds(1)) }
        }
    }

    private func merge(_ list: HomeList) async throws(HomeProblem) {
        let old = context.links.stored.value
        var preview = try HomeStore.editor(old)
        preview.merge(list, from: peer)
        guard preview.stored != old, let new = preview.stored.linked else { return }
        // Storing a removal ends this session, so the confirmation must leave first.
        if new.other(peer) == nil { try? await connection.send(announcement(new).encoded, on: .homes) }
        try await context.store.change { [peer] in $0.merge(list, from: peer) }
        if new.own.isRemoved, old.linked?.own.isRemoved == false {
            context.logger.warning("another home has removed this one. It serves on alone")
        }
        for home in old.linked?.others ?? [] where new.list[home.id]?.isRemoved == true {
            context.logger.notice("the home \"\(home.name)\" has left or was removed")
        }
    }

    private func serveWhileLinked() async {
        await isAccepted.run(forEach: { $0 ? true : nil }) { [self] _ in
            await context.links.stored.run(forEach: { $0.linked?.other(peer)?.role }) { [self] _ in await serve() }
        }
    }

    /// Runs the other jobs' handlers until the task is cancelled.
    private func serve() async {
        let (links, requests) = (context.links, LinkRequests(connection))
        guard let home = links.linked?.other(peer) else { return }
        context.open.withLock { $0[peer] = requests }
        links.peerAddresses.update { $0[peer] = connection.sourceAddress }
        links.connected.update { $0.insert(peer) }
        isServing.publish(true)
        reporter.setReachable(true)
        await withDiscardingTaskGroup { group in
            for handler in links.handlers.withLock({ $0.linked }) { group.addTask { await handler(home) } }
            for user in context.users { group.addTask { await user.run(self.connection, with: home) } }
            await requests.run { kind, _, body in
                guard let handler = links.handlers.withLock({ $0.requests[kind] }),
                    let current = links.linked?.other(home.id)
                else { throw LinkError.refused }
                return await handler(current, body)
            }
            context.open.withLock { $0[peer] = nil }
            links.connected.update { $0.remove(peer) }
            links.peerAddresses.update { $0[peer] = nil }
            isServing.publish(false)
            reporter.setReachable(false)
            group.cancelAll()
        }
    }
}

extension Home {
    /// Returns where the home can be dialed at an IP address: at the port of its first address, or else at 443.
    fileprivate func address(at ip: IPAddress) -> HomeAddress {
        HomeAddress(ip: ip, port: addresses.first?.port ?? 443, usesTLS: addresses.first?.usesTLS ?? true)
    }
}
