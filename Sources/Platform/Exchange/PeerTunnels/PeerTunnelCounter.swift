internal import NIOCore
internal import Synchronization

/// Counts the open tunnels from peers to apps on this node.
final class PeerTunnelCounter: Sendable {
    private let countsByApp = Mutex<[String: Int]>([:])
    /// The total is atomic because the node thread reads it and must not wait for a lock.
    private let total = Atomic(0)

    /// Counts a tunnel until its channel closes. A name with a leading dot is no app, and a drain doesn't wait for it.
    func add(_ channel: any Channel, to app: String) {
        guard !app.hasPrefix(".") else { return }
        adjustCount(app, by: 1)
        channel.closeFuture.whenComplete { _ in self.adjustCount(app, by: -1) }
    }

    /// Returns the number of tunnels to an app, or to all apps for nil.
    func count(to app: String?) -> Int {
        guard let app else { return total.load(ordering: .relaxed) }
        return countsByApp.withLock { $0[app] ?? 0 }
    }

    private func adjustCount(_ app: String, by delta: Int) {
        countsByApp.withLock { $0[app, default: 0] += delta }
        total.add(delta, ordering: .relaxed)
    }
}
