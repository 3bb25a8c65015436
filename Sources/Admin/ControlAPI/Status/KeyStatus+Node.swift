package import Membership
public import NodeCore
public import Wire

extension KeyStatus {
    /// The warning for a configuration file whose keys have all been dropped.
    public static let droppedFileKeyWarning =
        "bramble.toml has a cluster key that was dropped. This node has the newer one on its disk, but a card made "
        + "from this file can't join. Put the line that `sudo bramble key show` prints into [cluster], on every node."

    /// Compares the configuration file's keys with `ring`: `current`, `behind` or `dropped`.
    public static func fileStatus(of file: SealingKeys, in ring: KeyRing) -> String {
        let status = ring.applying(file: file).status
        guard status == .behind else { return "current" }
        return file.keys.contains { key in ring.entries.contains { $0.key == key } } ? "behind" : "dropped"
    }

    /// Returns the key section of the status report. `file` is the keys in the configuration file, if any.
    public static func report(_ node: NodeSnapshot, file: SealingKeys?) -> KeyStatus {
        let ring = node.keyRing
        // Before the first rotation no node is missing a key, because each has its keys from its own configuration
        // file.
        let isAnyMemberMissingKey = node.membersLackingKey.contains { $0.state.isPresent && $0.canReceiveKeys }
        let phase: Phase =
            !ring.isRotated || ring.entries.count == 1 && !isAnyMemberMissingKey
            ? .settled : (node.keysAreConverged ? .sealing : .spreading)
        let notDropped = node.members.filter {
            $0.state.isPresent && ($0.info.keys?.lastDropGeneration ?? 0) < ring.dropGeneration
        }
        return KeyStatus(
            phase: phase, generation: ring.newest.generation, newest: identifier(ring.newest.key),
            older: ring.entries.dropFirst().map { identifier($0.key) },
            dropped: ring.dropped.map {
                KeyIdentifier(fingerprint: $0.fingerprint, tag: KeyHintFormatter.text($0.hint))
            },
            membersLackingNewest: node.membersLackingKey.map(memberStatus),
            membersAcceptingDropped: notDropped.sorted { NameOrder.isBefore($0.info.name, $1.info.name) }.map {
                memberStatus(
                    .init(node: $0.id, name: $0.info.name, state: $0.state, canReceiveKeys: $0.info.keys != nil))
            },
            isStoring: node.keysArePending,
            configuredKeyState: file.map { fileStatus(of: $0, in: ring) } ?? "current")
    }

    private static func memberStatus(_ member: KeyRotationError.OutdatedMember) -> OutdatedMember {
        OutdatedMember(
            id: "\(member.node)", name: member.name, state: .init(member.state),
            canReceiveKeys: member.canReceiveKeys)
    }

    private static func identifier(_ key: ClusterKey) -> KeyIdentifier {
        KeyIdentifier(fingerprint: key.fingerprint, tag: KeyHintFormatter.text(key.hint))
    }
}

extension MemberStatus.State {
    /// Converts a member's state for a report.
    package init(_ state: Member.State) {
        switch state {
        case .alive: self = .alive
        case .suspect: self = .suspect
        case .dead: self = .dead
        case .left: self = .left
        }
    }
}
