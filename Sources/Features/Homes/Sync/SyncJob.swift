internal import Exchange
internal import FeatureKit
internal import HomeLink
internal import HomeRecords
internal import Homes
internal import Logging
internal import NodeCore
internal import Wire

/// Keeps this home's sites, programs, tokens and shared settings the same as in the linked homes.
///
/// It does nothing until the home has a link, and then only on the worker. The other nodes copy its downloads.
struct SyncJob: LinkUser {
    private let context: any FeatureContext
    private let peers = SyncPeers()
    private let server: ObjectServer

    init(_ context: any FeatureContext) { (self.context, server) = (context, ObjectServer(context.sites.store)) }

    var stopStage: StopStage { .afterNode }

    func run() async {
        await context.homes.stored.run(forEach: { $0.linked.flatMap(Self.linkedID) }) { home in
            await withDiscardingTaskGroup { group in
                group.addTask { await DownloadCopier(context: context).run() }
                await context.changes.whileWorker(\.isWorker) { await work(as: home) }
            }
        }
    }

    private func work(as home: HomeID) async {
        await SyncWorker(home, peers: peers, server: server, context: context).run()
        peers.outgoing.publish(nil)
        server.share([])
    }

    private static func linkedID(_ homes: LinkedHomes) -> HomeID? { homes.others.isEmpty ? nil : homes.own.id }

    /// Exchanges states and objects on one link, until it ends.
    func run(_ session: any LinkSession, with home: Home) async {
        let channel = ObjectChannel(session)
        defer { peers.connected.update { $0[home.id] = nil } }
        await withDiscardingTaskGroup { group in
            group.addTask { await channel.run(answeringWith: server) }
            group.addTask { await sendStates(on: session, to: home) }
            while let bytes = try? await session.receive(on: .state) {
                do throws(DecodeError) {
                    guard var state = try SyncState.decode(bytes) else { continue }
                    if home.followsOnly { state.entries = nil }
                    let peer = SyncPeers.Peer(state: state, channel: channel)
                    peers.connected.update { $0[home.id] = peer }
                } catch {
                    let peer = SyncPeers.Peer(state: SyncState(entries: nil), channel: channel, isUnreadable: true)
                    peers.connected.update { $0[home.id] = peer }
                }
                // Each state may cause a write and a log message, which a follower must not repeat at will.
                if home.followsOnly { _ = await sleepUnlessCancelled(.seconds(1)) }
            }
            group.cancelAll()
        }
    }

    /// Sends this home's state whenever it changes. A slow link only gets the latest one.
    private func sendStates(on session: any LinkSession, to home: Home) async {
        var sent: SyncState?
        for await state in peers.outgoing.values() {
            guard let state = state?.keepingSettings(where: home.shares), state != sent else { continue }
            do throws(LinkError) {
                try await session.send(state.encoded, on: .state)
                sent = state
            } catch .tooLarge {
                context.logger.error("this home has too many settings to send them to the home \"\(home.name)\"")
                // The other home reports the problem.
                var summary = state
                (summary.entries, summary.problem) = (nil, "It has too many settings to send them. Remove some.")
                try? await session.send(summary.encoded, on: .state)
                sent = state
            } catch {
                return
            }
        }
    }
}

/// What the links and the worker tell each other.
final class SyncPeers: Sendable {
    /// A home that has sent its state on a link that is up.
    struct Peer: Equatable, Sendable {
        let state: SyncState
        let channel: ObjectChannel
        /// Whether its last message couldn't be decoded. `state` is then a placeholder.
        var isUnreadable = false

        static func == (left: Peer, right: Peer) -> Bool {
            left.channel === right.channel && left.state == right.state && left.isUnreadable == right.isUnreadable
        }
    }

    let connected = LatestValue([HomeID: Peer]())
    /// This home's state; nil while this node isn't ready to give it.
    let outgoing = LatestValue(SyncState?.none)
}
