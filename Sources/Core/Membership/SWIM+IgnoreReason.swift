extension SWIM {
    /// Why a received message, or a record in it, was ignored.
    public enum IgnoreReason: String, Sendable, Hashable, CaseIterable {
        /// The payload's kind is not a membership message.
        case unknownKind
        /// The bytes cannot be decoded.
        case malformed
        /// The sender uses an unsupported protocol version.
        case protocolVersion
        /// Our own message was looped back, as broadcasts are.
        case ownMessage
        /// Two machines use the same node ID, ours or a peer's: an SD card was cloned.
        case duplicateIdentity
        /// The message is from an earlier session of the sender.
        case olderSession
        /// The ping is for another node, which had this address before.
        case notForUs
        /// The ack or nack matches no outstanding probe.
        case lateAnswer
        /// The ping request is from a node that is not a live member.
        case notAMember
        /// The ping request names an unknown node.
        case unknownTarget
        /// The record is older than the one already held.
        case outdated
        /// The record introduces a node without an address.
        case noAddress
        /// The peer table, or the list of relayed probes, is full.
        case full
        /// The ping request arrived while this node is leaving.
        case leaving
    }
}
