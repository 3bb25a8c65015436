public import Wire

extension SWIM {
    /// A member, by its key, that cannot be understood.
    public struct VersionMismatch: Sendable, Hashable {
        /// Whose message it was.
        public let sender: Session
        /// Where it came from.
        public let source: SocketAddress
        /// The version of the message.
        public let version: UInt8
        /// When it came.
        public let receivedAt: Instant

        /// Whether the sender's version is later than ours, so that it is this node which is to be updated.
        public let isNewer: Bool
    }

    /// The version to speak to this node: the highest that both sides know. Whoever is no member here, and everybody at
    /// once, is spoken to in the lowest: a call is of use only if it is understood.
    func version(for node: NodeID?) -> UInt8 {
        let supported = configuration.versions
        guard let peer = node.flatMap({ peerTable[$0] }), peer.state.isPresent,
            peer.record.info.versions.overlaps(supported)
        else { return supported.lowerBound }
        return min(supported.upperBound, peer.record.info.versions.upperBound)
    }

    /// Notes whose message could not be read.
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
