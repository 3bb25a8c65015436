internal import NIOCore
internal import Synchronization

/// Counts the connections that other nodes have to apps on this one.
final class TunnelCounter: Sendable {
    private let byApp = Mutex<[String: Int]>([:])
    /// For the node thread, which waits for no lock.
    private let total = Atomic(0)

    /// Counts a connection until it ends.
    func add(_ channel: any Channel, to app: String) {
        change(app, by: 1)
        channel.closeFuture.whenComplete { _ in self.change(app, by: -1) }
    }

    /// How many lead to this app, or to any.
    func count(to app: String?) -> Int {
        guard let app else { return total.load(ordering: .relaxed) }
        return byApp.withLock { $0[app] ?? 0 }
    }

    private func change(_ app: String, by delta: Int) {
        byApp.withLock { $0[app, default: 0] += delta }
        total.add(delta, ordering: .relaxed)
    }
}
