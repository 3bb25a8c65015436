internal import NIOCore
internal import Synchronization
internal import Wire

/// Limits the number and the lifetime of connections that haven't proved a key.
///
/// At a limit, the oldest connection is closed. So idle connections can't keep a home out, and one source can't displace
/// the others.
final class PendingConnections: Sendable {
    private struct Entry {
        let channel: any Channel
        let timeout: Scheduled<Void>
        var source: IPAddress?
    }

    private static let maxCount = 64
    private static let maxCountPerSource = 8

    /// Oldest first.
    private let entries = Mutex<[Entry]>([])

    /// Adds a connection until it closes, times out or is removed.
    func add(_ channel: any Channel) {
        let timeout = channel.eventLoop.scheduleTask(in: LinkEndpoint.handshakeTimeout) { channel.close(promise: nil) }
        let excess = entries.withLock { entries in
            entries.append(Entry(channel: channel, timeout: timeout))
            return entries.count > Self.maxCount ? entries[0].channel : nil
        }
        channel.closeFuture.whenComplete { _ in self.remove(channel) }
        evict(excess)
    }

    /// Records where a connection comes from. All addresses of an IPv6 /64 count as one source.
    func setSource(_ source: IPAddress?, of channel: any Channel) {
        guard let source = source?.unmapped else { return }
        let excess = entries.withLock { entries in
            if let index = entries.firstIndex(where: { $0.channel === channel }) { entries[index].source = source }
            let same = entries.filter { $0.source?.matches(source, prefix: source.isIPv4 ? 32 : 64) == true }
            return same.count > Self.maxCountPerSource ? same[0].channel : nil
        }
        evict(excess)
    }

    func remove(_ channel: any Channel) {
        let entry = entries.withLock { entries in
            entries.firstIndex { $0.channel === channel }.map { entries.remove(at: $0) }
        }
        entry?.timeout.cancel()
    }

    private func evict(_ channel: (any Channel)?) {
        guard let channel else { return }
        remove(channel)
        channel.close(promise: nil)
    }
}
