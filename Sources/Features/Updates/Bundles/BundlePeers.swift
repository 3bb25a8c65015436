internal import ControlAPI
internal import Exchange
internal import FeatureKit
internal import HomeRecords
internal import Membership
internal import NodeCore
internal import Releases
internal import Settings
internal import Wire

/// A request about a bundle, in JSON: to a member through `PeerStreams`, or to a linked home.
struct BundleRequest: Codable, Sendable {
    enum Action: String, Codable, Sendable {
        /// Send up to `count` bytes from `offset` on. The only action that a linked home may ask for.
        case read
        /// Get the bundle from a linked home.
        case fetch
        /// Get the bundle, and have the update helper check it. A node that isn't a card sends an empty trailer.
        case check
    }

    /// What a member says at the end of its response. For `fetch` and `check`, the bytes before it are keepalives.
    ///
    /// A linked home responds with the size instead, as 8 bytes that are 0 for no bundle, followed by the data.
    struct Trailer: Codable, Sendable {
        /// The size of the bundle; nil if the node doesn't have it.
        var size: UInt64?
        var checked: CheckedBundle?
        var error: BundleError?
    }

    /// The name of the service in `PeerStreams`.
    static let service = "bundle"
    /// The kind of the requests to a linked home.
    static let linkKind = LinkRequestKind(rawValue: 6)
    /// The max `count` on a link. Probes and DNS failover share the channel, and wait for one response at most.
    static let maxLinkCount: UInt64 = 256 << 10

    var action = Action.read
    let digest: String
    var offset: UInt64 = 0
    var count: UInt64 = 0

    var bytes: [UInt8] { (try? JSONCoding.encode(self)) ?? [] }
}

/// A member or a linked home that has a bundle.
protocol BundleSource: Sendable {
    /// The name for messages.
    var name: String { get }
    /// The size of the bundle, as the source states it.
    var size: UInt64 { get }

    /// Passes the bytes from an offset on to `sink`. It may return early, and only throws what `sink` throws.
    func read(from offset: UInt64, to sink: BundleSink) async throws
}

/// Takes the next bytes of a bundle.
typealias BundleSink = ([UInt8]) async throws -> Void

/// The client side of `BundleRequest`.
struct BundlePeers: Sendable {
    /// Another node that is present.
    struct Node: Sendable {
        let name: String
        let peer: Peer
    }

    /// How long a member may be silent during a transfer.
    private static let timeout = Duration.seconds(30)
    /// How long a linked home may take for one response.
    private static let linkTimeout = Duration.seconds(60)

    private let node: any NodeAccess
    private let peers: any PeerAccess
    private let homeAccess: any HomeAccess
    private let links: any HomeMessaging

    init(_ context: any FeatureContext) {
        (node, peers, homeAccess, links) = (context.node, context.peers, context.homes, context.links)
    }

    /// The other members that are present, in random order.
    var nodes: [Node] {
        guard let node = node.view.node else { return [] }
        return node.members.shuffled().compactMap { member in
            guard member.id != node.session.node, member.state.isPresent, member.info.replicatesSite,
                let address = member.address
            else { return nil }
            let peer = Peer(node: member.id, address: ReleasePort.address(forGossip: address))
            return Node(name: TerminalText.escape(member.info.name), peer: peer)
        }
    }

    /// Sends a request to a member. Returns nil if it doesn't answer or has an older version, and only throws what
    /// `sink` throws.
    func send(_ request: BundleRequest, to node: Node, timeout: Duration = timeout, sink: BundleSink = { _ in })
        async throws -> BundleRequest.Trailer?
    {
        do {
            let bytes = try await peers.streams?.read(
                BundleRequest.service, request: request.bytes, from: node.peer, timeout: timeout
            ) { try await sink(Array($0)) }
            return bytes.flatMap { try? JSONCoding.decode(BundleRequest.Trailer.self, from: $0) }
        } catch is ControlCallError {
            return nil
        }
    }

    /// Returns the members that have a bundle.
    func members(having digest: ObjectID) async -> [any BundleSource] {
        let probe = BundleRequest(digest: digest.description)
        return await nodes.concurrentMap(limit: PeerLimits.maxConcurrentRequests) { node -> MemberSource? in
            guard let size = try? await send(probe, to: node, timeout: PeerLimits.defaultTimeout)?.size else {
                return nil
            }
            return MemberSource(peers: self, node: node, digest: digest, size: size)
        }.compactMap { $0 }
    }

    /// Returns the linked homes that have a bundle. Follow-only homes aren't trusted, and could stall the transfer.
    func homes(having digest: ObjectID) async -> [any BundleSource] {
        let homes = (homeAccess.linked?.others ?? []).filter { !$0.followsOnly }
        return await homes.concurrentMap(limit: PeerLimits.maxConcurrentRequests) { home -> HomeSource? in
            guard let size = await read(digest, from: home, offset: 0, count: 0)?.size else { return nil }
            return HomeSource(peers: self, home: home, digest: digest, size: size)
        }.compactMap { $0 }
    }

    fileprivate func read(_ digest: ObjectID, from home: Home, offset: UInt64, count: UInt64) async -> (
        size: UInt64, bytes: [UInt8]
    )? {
        let request = BundleRequest(digest: digest.description, offset: offset, count: count)
        let response = try? await links.request(
            BundleRequest.linkKind, request.bytes, to: home.id, timeout: Self.linkTimeout)
        var reader = ByteReader(response ?? [])
        guard let size = try? reader.readInteger(UInt64.self), size > 0 else { return nil }
        return (size, Array(reader.readRemainingBytes()))
    }
}

private struct MemberSource: BundleSource {
    let peers: BundlePeers
    let node: BundlePeers.Node
    let digest: ObjectID
    let size: UInt64

    var name: String { node.name }

    func read(from offset: UInt64, to sink: BundleSink) async throws {
        let request = BundleRequest(digest: digest.description, offset: offset, count: BundleFolder.maxSize)
        _ = try await peers.send(request, to: node, sink: sink)
    }
}

private struct HomeSource: BundleSource {
    let peers: BundlePeers
    let home: Home
    let digest: ObjectID
    let size: UInt64

    var name: String { "\"\(home.name)\"" }

    /// Makes one request, so the caller continues after it.
    func read(from offset: UInt64, to sink: BundleSink) async throws {
        let response = await peers.read(digest, from: home, offset: offset, count: BundleRequest.maxLinkCount)
        try await sink(response?.bytes ?? [])
    }
}
