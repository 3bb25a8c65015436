internal import NIOCore
internal import NIOPosix
internal import Synchronization
internal import Wire

/// A connection from a node that has proven to have a cluster key.
struct Guest: Sendable {
    let stream: ByteStream
    let key: ProvenKey
}

/// Lets in who has a cluster key. Whoever has none costs little: there are few places for the unproven, each for a short time,
/// and a newcomer takes the place of the one who has dawdled longest.
final class Door: Sendable {
    /// How many may come in, and for how long they may stay.
    struct Limits: Sendable {
        var unproven = 32
        var all = 256
        /// How many may lead to apps, beside those.
        var tunnels = 1024
        /// From the first packet to the first bytes that only somebody with a key can send.
        var proof: TimeAmount = .seconds(5)
        /// Between two questions.
        var idle: TimeAmount = .seconds(60)
    }

    private struct State {
        var inside: [ObjectIdentifier: any Channel] = [:]
        /// Those without proof yet, the one who came first at the front.
        var unproven: [any Channel] = []
        /// Those that lead to apps: they are not among those inside.
        var tunnels: [ObjectIdentifier: any Channel] = [:]
    }

    private let limits: Limits
    private let keys: @Sendable () -> SealingKeys
    private let guests: AsyncStream<Guest>.Continuation
    private let apps: TunnelDoor.Ports
    private let tunnels: OpenTunnels
    private let state = Mutex(State())

    init(
        _ limits: Limits, keys: @escaping @Sendable () -> SealingKeys, guests: AsyncStream<Guest>.Continuation,
        apps: @escaping TunnelDoor.Ports = { _ in nil }, tunnels: OpenTunnels = OpenTunnels()
    ) {
        self.limits = limits
        self.keys = keys
        self.guests = guests
        self.apps = apps
        self.tunnels = tunnels
    }

    /// How many are inside, proven or not.
    var count: Int { state.withLock { $0.inside.count } }

    /// Sends everybody away.
    func clear() {
        for channel in state.withLock({ Array($0.inside.values) + Array($0.tunnels.values) }) {
            channel.close(promise: nil)
        }
    }

    /// Sets up a connection that has just come in; on its event loop.
    func admit(_ channel: any Channel) throws {
        guard enter(channel) else { throw StreamError.closed }
        let key = ProvenKey()
        let tardy = channel.eventLoop.scheduleTask(in: limits.proof) { channel.close(promise: nil) }
        channel.closeFuture.whenComplete { _ in
            tardy.cancel()
            self.leave(channel)
        }
        var stream: ByteStream?
        let inlet = Inlet {
            tardy.cancel()
            self.state.withLock { $0.unproven.removeAll { $0 === channel } }
            if let stream { self.guests.yield(Guest(stream: stream, key: key)) }
        }
        stream = ByteStream(channel, inlet, ByteStream.Limits(reading: limits.idle))
        let fork = TunnelFork {
            tardy.cancel()
            return self.passOn(channel) ? TunnelDoor(self.apps, among: self.tunnels) : nil
        }
        try channel.pipeline.syncOperations.addHandlers(StreamSecurity.server(keys(), proven: key), fork, inlet)
    }

    /// Whether there is room for one more that leads to an app.
    private func passOn(_ channel: any Channel) -> Bool {
        state.withLock { state in
            state.inside[ObjectIdentifier(channel)] = nil
            state.unproven.removeAll { $0 === channel }
            guard state.tunnels.count < limits.tunnels else { return false }
            state.tunnels[ObjectIdentifier(channel)] = channel
            return true
        }
    }

    private func enter(_ channel: any Channel) -> Bool {
        let (isWelcome, slowest) = state.withLock { state -> (Bool, (any Channel)?) in
            guard state.inside.count < limits.all else { return (false, nil) }
            state.inside[ObjectIdentifier(channel)] = channel
            state.unproven.append(channel)
            return (true, state.unproven.count > limits.unproven ? state.unproven.removeFirst() : nil)
        }
        slowest?.close(promise: nil)
        return isWelcome
    }

    private func leave(_ channel: any Channel) {
        state.withLock { state in
            state.inside[ObjectIdentifier(channel)] = nil
            state.tunnels[ObjectIdentifier(channel)] = nil
            state.unproven.removeAll { $0 === channel }
        }
    }
}
