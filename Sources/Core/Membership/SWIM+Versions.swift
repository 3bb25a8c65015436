public import Wire

extension SWIM {
    /// A message from a node that holds the cluster key but uses an unsupported protocol version.
    public struct VersionMismatch: Sendable, Hashable {
        /// The session that sent the message.
        public let sender: Session
        /// The message's source address.
        public let source: SocketAddress
        /// The message's protocol version.
        public let version: UInt8
        /// When the message arrived.
        public let receivedAt: Instant

        /// Whether the sender's version is newer than ours, in which case this node needs the update.
        public let isNewer: Bool
    }

    /// The protocol version for messages to `node`: the highest that both sides support. Non-members and broadcasts
    /// (nil) get the lowest, so that any node can decode a hello.
    func version(for node: NodeID?) -> UInt8 {
        let supported = configuration.versions
        guard let peer = node.flatMap({ peerTable[$0] }), peer.state.isPresent,
            peer.record.info.versions.overlaps(supported)
        else { return supported.lowerBound }
        return min(supported.upperBound, peer.record.info.versions.upperBound)
    }

    /// Records the sender of a message with an unsupported version.
    mutating func recordVersionMismatch(_ version: UInt8, of origin: Origin, at now: Instant) {
        versionMismatches.removeAll { $0.sender.node == origin.sender.node }
        versionMismatches.append(
            VersionMismatch(
                sender: origin.sender, source: origin.source, version: version, receivedAt: now,
                isNewer: version > configuration.versions.upperBound))
        versionMismatches = versionMismatches.suffix(Self.maxVersionMismatches)
    }

    private static var maxVersionMismatches: Int { 8 }
}
