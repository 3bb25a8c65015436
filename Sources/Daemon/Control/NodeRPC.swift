internal import Alerting
internal import ControlAPI
internal import Exchange
internal import FeatureKit
internal import Membership
internal import NodeCore
internal import Outside
internal import Synchronization
internal import Wire

/// Sends a request to other nodes over `Exchange`, and executes theirs.
///
/// Only operations with the permission `peers` pass. A request has at most 64 KiB and a reply 2 MiB. A reply comes from
/// the network, so escape its text before it reaches a terminal or the log.
struct NodeRPC: Sendable {
    let daemonState: DaemonState

    /// Sends a request to one member, which may be this node.
    func send(_ request: any ControlOperation, to node: NodeID, timeout: Duration = PeerLimits.defaultTimeout) async
        -> Result<ControlReply, NodeRPCError>
    {
        guard let member = daemonState.snapshot.node?.members.first(where: { $0.id == node }) else {
            return .failure(.down)
        }
        return await send(request, to: member, timeout: timeout)
    }

    func broadcast(
        _ request: any ControlOperation, timeout: Duration = PeerLimits.defaultTimeout,
        where isIncluded: (Member) -> Bool = { _ in true }
    ) async -> [PeerResponse] {
        let members = daemonState.snapshot.node?.knownMembers.filter(isIncluded) ?? []
        return await members.concurrentMap(limit: PeerLimits.maxConcurrentRequests) {
            PeerResponse(member: $0, result: await send(request, to: $0, timeout: timeout))
        }
    }

    /// Executes a peer's request. Returns the encoded reply; nil if the request is unknown or not allowed.
    func respond(to bytes: [UInt8]) async -> [UInt8]? {
        guard let result = await daemonState.control.respond(to: bytes, from: .peer) else { return nil }
        let reply = Array(result.lineOrError.utf8)
        guard reply.count > Exchange.maxControlReplyBytes else { return reply }
        return Array(ControlReply.failure("the answer is too large to send to another node").lineOrError.utf8)
    }

    private func send(_ request: any ControlOperation, to member: Member, timeout: Duration) async -> Result<
        ControlReply, NodeRPCError
    > {
        guard request.refusal(of: .peer) == nil, let line = try? request.line else { return .failure(.notAllowed) }
        guard member.state.isPresent else { return .failure(.down) }
        let result = await Timeout.run(timeout) { () -> Result<ControlReply, NodeRPCError> in
            if member.id == daemonState.snapshot.node?.session.node {
                return .success(await daemonState.control.execute(request, as: .peer))
            }
            return await call(member, with: request, line: line, timeout: timeout)
        }
        return (try? result.get()) ?? .failure(.unreachable)
    }

    private func call(_ member: Member, with request: some ControlOperation, line: String, timeout: Duration) async
        -> Result<ControlReply, NodeRPCError>
    {
        // Versions from before release replication don't listen at all.
        guard member.info.replicatesSite else { return .failure(.olderVersion) }
        guard let address = member.address, let exchange = daemonState.exchange.value else {
            return .failure(.unreachable)
        }
        let peer = Peer(node: member.id, address: ReleasePort.address(forGossip: address))
        do throws(ControlCallError) {
            let bytes = try await exchange.sendControlRequest(Array(line.utf8), to: peer, timeout: timeout)
            return (try? type(of: request).decodeReply(bytes)).map { .success($0) }
                ?? .failure(.unreachable)
        } catch {
            switch error {
            case .unreachable: return .failure(.unreachable)
            case .unsupported: return .failure(.olderVersion)
            case .requestTooLarge: return .failure(.notAllowed)
            }
        }
    }
}

extension NodeRPC: PeerAccess {
    var streams: PeerStreams? { daemonState.exchange.value?.streams }
    var conditions: [Condition] { daemonState.snapshot.peerConditions }
}

/// A weak reference to the daemon's `Exchange`, whose callbacks refer to `DaemonState`.
final class ExchangeReference: Sendable {
    private struct Storage { weak var exchange: Exchange? }

    private let storage = Mutex(Storage())

    var value: Exchange? {
        get { storage.withLock { $0.exchange } }
        set { storage.withLock { $0.exchange = newValue } }
    }
}

extension DaemonState {
    /// Sends requests to other nodes.
    var nodeRPC: NodeRPC { NodeRPC(daemonState: self) }
}
