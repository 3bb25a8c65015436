internal import FeatureKit
internal import HomeLink
internal import HomeRecords
internal import Homes
internal import LinuxPlatform
internal import Settings
internal import Wire

/// Keeps one link to one home: it dials while there is none, and chooses between two.
final class PeerLink: Sendable {
    private struct Link: Equatable, Sendable {
        let connection: LinkConnection
        let dialer: HomeID
        let since: Instant

        static func == (left: Link, right: Link) -> Bool { left.connection === right.connection }
    }

    private struct State: Equatable, Sendable {
        var link: Link?
        var isStopped = false
    }

    /// Dialing starts again at once when this changes.
    private struct Target: Equatable, Sendable {
        let addresses: [HomeAddress]
        let isLinked: Bool
    }

    private let context: LinkContext
    private let own: HomeID
    private let peer: HomeID
    private let reporter: LinkReporter
    private let state = LatestValue(State())

    /// A link that ends sooner counts as a failed attempt.
    private static let minLifetime = Duration.seconds(30)
    /// How long this home dials to tell of a removal. Afterwards, the address may belong to somebody else.
    private static let removalTimeout = Duration.seconds(3600)

    init(_ context: LinkContext, own: HomeID, peer: HomeID) {
        (self.context, self.own, self.peer, reporter) = (context, own, peer, LinkReporter(context, home: peer))
    }

    /// Takes over a new connection, and closes it or the current one.
    func offer(_ connection: LinkConnection, dialedBy dialer: HomeID) {
        let new = Link(connection: connection, dialer: dialer, since: MonotonicClock.now())
        var loser: Link? = new
        state.update { state in
            let wins = state.link.map {
                LinkPolicy.replaces(dialedBy: dialer, current: $0.dialer, since: $0.since, at: new.since)
            }
            if !state.isStopped, wins != false { (loser, state.link) = (state.link, new) }
        }
        loser?.connection.close()
    }

    /// Runs until the task is cancelled.
    func run() async {
        let wasLinked = context.links.linked?.other(peer) != nil
        await withDiscardingTaskGroup { group in
            group.addTask { await self.reporter.run() }
            group.addTask { [self] in
                await context.links.stored.run(forEach: { wasLinked ? target(in: $0) : nil }) { [self] target in
                    guard !target.isLinked else { return await dial() }
                    try? await LinkError.withTimeout(Self.removalTimeout) { await self.dial() }
                }
            }
            await state.run(forEach: \.link) { [self] link in
                await PeerSession(context, peer: peer, link.connection, reporter: reporter).run()
                state.update { if $0.link == link { $0.link = nil } }
            }
        }
        state.update { $0.isStopped = true }
        state.value.link?.connection.close()
    }

    private func target(in stored: StoredHomes) -> Target? {
        stored.linked?.list[peer].map { Target(addresses: $0.addresses, isLinked: stored.linked?.other(peer) != nil) }
    }

    private func dial() async {
        var failures = 0
        while !Task.isCancelled {
            if let link = state.value.link {
                for await state in state.values() where state.link == nil { break }
                failures = link.since.duration(to: MonotonicClock.now()) < Self.minLifetime ? failures + 1 : 0
            } else {
                await dialOnce(round: failures)
                guard state.value.link == nil else { continue }
                failures += 1
            }
            // The jitter keeps two homes from dialing in step.
            _ = await sleepUnlessCancelled(LinkPolicy.backoff(afterFailures: failures) * Double.random(in: 0.7...1))
        }
    }

    private func dialOnce(round: Int) async {
        guard let linked = context.links.linked, let home = linked.list[peer],
            let key = linked.identity.linkKey(with: home.publicKey)
        else { return }
        let dialer = LinkDialer(.home(own), key: key) { [peer] in $0 == peer }
        let dnsName = context.view.configuration.ingress.homeNames[home.name].flatMap { HomeAddress($0) }
        let addresses = home.addresses + [dnsName].compactMap { $0 } + reporter.knownAddresses
        let round = DialRound(addresses, round: round, context: context)
        switch await round.run(dialer, while: { state.value.link == nil }) {
        case .success(let connection): offer(connection, dialedBy: own)
        case .failure(let failure):
            let inbound =
                home.addresses.isEmpty && dnsName == nil ? await inboundProblem(of: linked.own, key: key) : nil
            if !Task.isCancelled { reporter.setProblem(inbound ?? failure.description) }
        }
    }

    /// Dials this home's own address to see what the peer gets. Nil without a tunnel, because few routers hairpin.
    private func inboundProblem(of home: Home, key: [UInt8]) async -> String? {
        guard !context.view.configuration.ingress.connectors.isEmpty,
            let address = home.addresses.first(where: { $0.ip == nil }),
            case .failure(let failure) = await DialRound([address], round: 0, context: context)
                .run(LinkDialer(.home(own), key: key) { _ in false }, while: { state.value.link == nil })
        else { return nil }
        return switch failure.cause {
        case .unresolved?, .httpStatus?: "It can't connect to this home. \(failure.description)"
        case .otherHome?:
            "This home waits for it at \(address). `bramble home list` there must show that address, and no tunnel "
                + "there may have it."
        default: nil
        }
    }
}
