internal import HTTPCore
internal import NIOCore
internal import Synchronization
internal import Wire

/// The open connections, and their limits.
final class ConnectionTable: Sendable {
    static let maxConnections = 128
    /// A browser opens six.
    static let maxConnectionsPerClient = 32
    /// The limit for all clients outside the trusted networks together. They only get a refusal.
    static let maxRefusals = 8

    private struct State {
        var connections: [ObjectIdentifier: Connection] = [:]
        var refusalCount = 0
        var releasedAddresses: Set<IPAddress> = []
    }

    private let state = Mutex(State())

    var all: [Connection] { state.withLock { Array($0.connections.values) } }

    /// Adds a connection until its channel closes. Returns false if that would exceed a limit.
    func add(_ connection: Connection, on channel: any Channel) -> Bool {
        let id = ObjectIdentifier(connection)
        let isAdded = state.withLock { state in
            let fromClient = state.connections.values.count { $0.client.address == connection.client.address }
            guard state.connections.count < Self.maxConnections, fromClient < Self.maxConnectionsPerClient else {
                return false
            }
            if connection.isConnected(to: state.releasedAddresses) { connection.limitToOneRequest() }
            state.connections[id] = connection
            return true
        }
        if isAdded { channel.closeFuture.whenComplete { _ in self.state.withLock { $0.connections[id] = nil } } }
        return isAdded
    }

    /// Counts a connection that is being refused until it closes. Returns false if there are too many.
    func addRefusal(on channel: any Channel) -> Bool {
        channel.closeFuture.whenComplete { _ in self.state.withLock { $0.refusalCount -= 1 } }
        return state.withLock { state in
            state.refusalCount += 1
            return state.refusalCount <= Self.maxRefusals
        }
    }

    /// Sets the local addresses at which connections aren't kept open, and returns the connections to them.
    func setReleasedAddresses(_ addresses: Set<IPAddress>) -> [Connection] {
        state.withLock { state in
            state.releasedAddresses = addresses
            return state.connections.values.filter { $0.isConnected(to: addresses) }
        }
    }
}

extension Connection {
    fileprivate func isConnected(to addresses: Set<IPAddress>) -> Bool {
        client.localAddress.map { addresses.contains($0) } ?? false
    }
}
