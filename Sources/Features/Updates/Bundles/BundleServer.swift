internal import ControlAPI
internal import FeatureKit
internal import Releases
internal import Synchronization
internal import Wire

/// Sends this node's bundles to members and linked homes.
final class BundleServer: Sendable {
    /// The bytes per second for all receivers together. That leaves visitors a third of a Pi 3's 100 Mbit/s.
    private static let rate = 8_000_000

    private let folder: BundleFolder
    private let peers: BundlePeers
    /// When the next bytes may be sent.
    private let nextSend = Mutex(ContinuousClock.now)

    init(_ folder: BundleFolder, peers: BundlePeers) { (self.folder, self.peers) = (folder, peers) }

    /// Executes a `read`, and returns the size of the bundle; nil if this node doesn't have it.
    func read(_ request: BundleRequest, to sink: BundleSink) async throws(BundleError) -> UInt64? {
        guard let digest = ObjectID(request.digest) else { return nil }
        return try await BundleStore.onThread {
            guard let size = folder.size(of: digest) else { return nil }
            try await BundleFolder.read(folder.path(of: digest), from: request.offset, count: request.count) { bytes in
                try await pace(bytes.count)
                try await sink(bytes)
            }
            return size
        }
    }

    /// Responds to a linked home. Only the worker has links, so it relays the bytes of a member if it has none.
    func respond(toHome bytes: [UInt8]) async -> [UInt8] {
        guard var request = try? JSONCoding.decode(BundleRequest.self, from: bytes), request.action == .read,
            ObjectID(request.digest) != nil
        else { return [] }
        request.count = min(request.count, BundleRequest.maxLinkCount)
        var data: [UInt8] = []
        var size = try? await read(request) { data += $0 }
        for node in peers.nodes where size == nil {
            data = []
            size = try? await peers.send(request, to: node, timeout: PeerLimits.defaultTimeout) { [request] bytes in
                data += bytes.prefix(Int(request.count) - data.count)
            }?.size
        }
        var writer = ByteWriter()
        writer.writeInteger(size ?? 0)
        return writer.bytes + data
    }

    private func pace(_ count: Int) async throws {
        let start = nextSend.withLock { next in
            let start = max(next, .now)
            next = start + .seconds(count) / Self.rate
            return start
        }
        try await Task.sleep(until: start)
    }
}
