internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Wire

/// Builds the status of the cluster keys from a node snapshot.
enum KeyReporting {
    /// Returns the key section of the status report. `file` is the keys in the configuration file, if any.
    static func report(_ node: NodeSnapshot, file: SealingKeys?) -> KeyStatus {
        let ring = node.keyRing
        // Before the first rotation no node is missing a key, because each has its keys from its own configuration
        // file.
        let isAnyMemberMissingKey = node.membersLackingKey.contains { $0.state.isPresent && $0.canReceiveKeys }
        let phase: KeyStatus.Phase =
            !ring.isRotated || ring.entries.count == 1 && !isAnyMemberMissingKey
            ? .settled : (node.keysAreConverged ? .sealing : .spreading)
        let notDropped = node.members.filter {
            $0.state.isPresent && ($0.info.keys?.lastDropGeneration ?? 0) < ring.dropGeneration
        }
        return KeyStatus(
            phase: phase, generation: ring.newest.generation, newest: identifier(ring.newest.key),
            older: ring.entries.dropFirst().map { identifier($0.key) },
            dropped: ring.dropped.map {
                KeyStatus.KeyIdentifier(fingerprint: $0.fingerprint, tag: KeyHintFormatter.text($0.hint))
            },
            membersLackingNewest: node.membersLackingKey.map(memberStatus),
            membersAcceptingDropped: notDropped.sorted { NameOrder.isBefore($0.info.name, $1.info.name) }.map {
                memberStatus(
                    .init(node: $0.id, name: $0.info.name, state: $0.state, canReceiveKeys: $0.info.keys != nil))
            },
            isStoring: node.keysArePending,
            configuredKeyState: file.map { KeyStatus.fileStatus(of: $0, in: ring) } ?? "current")
    }

    private static func memberStatus(_ member: KeyRotationError.OutdatedMember) -> KeyStatus.OutdatedMember {
        KeyStatus.OutdatedMember(
            id: "\(member.node)", name: member.name, state: .init(member.state),
            canReceiveKeys: member.canReceiveKeys)
    }

    private static func identifier(_ key: ClusterKey) -> KeyStatus.KeyIdentifier {
        KeyStatus.KeyIdentifier(fingerprint: key.fingerprint, tag: KeyHintFormatter.text(key.hint))
    }
}
