internal import FeatureKit
internal import HomeLink
internal import HomeRecords
internal import Logging
internal import Synchronization

/// The worker's part of the links: it accepts connections, keeps a `PeerLink` for each home, and serves invitations.
final class LinkWorker: Sendable {
    private let context: LinkContext
    private let id: HomeID
    private let peers = Mutex<[HomeID: PeerLink]>([:])
    private let joinCount = Atomic(0)

    /// The maximum number of connections that use an invitation at once.
    private static let maxJoinCount = 8

    init(_ context: LinkContext, id: HomeID) { (self.context, self.id) = (context, id) }

    /// Runs until the task is cancelled. `port` has the listener's port while it is open.
    func run(port: LatestValue<UInt16?>) async {
        context.logger.info("this node now keeps the links to other homes")
        await withDiscardingTaskGroup { group in
            group.addTask { await self.keepPeers() }
            group.addTask { await InvitationMonitor(context: self.context).run() }
            await listen(port: port)
        }
    }

    private func listen(port: LatestValue<UInt16?>) async {
        let fault = "other homes can't connect, because this node can't open a local port"
        defer { context.daemon.service.clearFault(startingWith: fault) }
        repeat {
            do {
                let listener = try await LinkListener(as: id) { [links = context.links] in
                    Self.key($0, links.stored.value)
                }
                port.publish(listener.port)
                context.daemon.service.clearFault(startingWith: fault)
                await withDiscardingTaskGroup { group in
                    for await connection in listener.connections { group.addTask { await self.accept(connection) } }
                    port.publish(nil)
                    listener.close()
                }
            } catch {
                context.daemon.service.reportFault("\(fault): \(error)", to: context.logger)
            }
        } while await sleepUnlessCancelled(.seconds(10))
    }

    private static func key(_ credential: LinkCredential, _ stored: StoredHomes) -> [UInt8]? {
        switch credential {
        case .home(let id):
            guard let linked = stored.linked else { return nil }
            return (linked.peers + [linked.own]).first { $0.id == id }.flatMap {
                linked.identity.linkKey(with: $0.publicKey)
            }
        case .invitation(let id):
            return (stored.invitations.map(\.secret) + [stored.waitingJoin?.secret]).first { $0?.id == id }??.linkKey
        }
    }

    private func accept(_ connection: LinkConnection) async {
        switch connection.credential {
        case .home(id): await LinkRequests(connection).run { try await self.context.forward($0, $2, to: $1) }
        case .home(let home):
            if let peer = peers.withLock({ $0[home] }) { return peer.offer(connection, dialedBy: home) }
        case .invitation(let id):
            defer { joinCount.subtract(1, ordering: .relaxed) }
            guard joinCount.add(1, ordering: .relaxed).newValue <= Self.maxJoinCount else { break }
            let stored = context.links.stored.value
            if let invitation = stored.invitations.first(where: { $0.secret.id == id }) {
                await JoinExchange(context, connection).admit(with: invitation)
            } else if let join = stored.waitingJoin, join.secret.id == id {
                context.joinProblem.publish(await JoinExchange(context, connection).join(join))
            }
        }
        connection.close()
    }

    private func keepPeers() async {
        var tasks: [HomeID: Task<Void, Never>] = [:]
        for await stored in context.links.stored.values() {
            let wanted = stored.linked?.own.id == id ? Set(stored.linked?.peers.map(\.id) ?? []) : []
            for home in tasks.keys where !wanted.contains(home) {
                peers.withLock { $0[home] = nil }
                tasks[home]?.cancel()
                await tasks.removeValue(forKey: home)?.value
            }
            for home in wanted where tasks[home] == nil {
                let peer = PeerLink(context, own: id, peer: home)
                peers.withLock { $0[home] = peer }
                tasks[home] = Task { await peer.run() }
            }
            if let linked = stored.linked { LinkReporter.removeRecords(exceptOf: linked, context) }
        }
        for task in tasks.values { task.cancel() }
        for task in tasks.values { await task.value }
    }
}
