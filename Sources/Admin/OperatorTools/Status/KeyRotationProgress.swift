public import ControlAPI
internal import Settings

/// The progress of rotating the cluster key or dropping old keys, read from a status report.
public struct KeyRotationProgress: Codable, Hashable, Sendable {
    /// The fingerprint of the key that all nodes should use.
    public var targetFingerprint: String
    /// The fingerprint of the newest key. It differs from `targetFingerprint` if a concurrent rotation won.
    public var newestFingerprint: String
    /// The number of running nodes.
    public var runningNodeCount: Int
    /// The running nodes that lack the key, or still accept a key that is being dropped.
    public var pendingNodes: [String]
    /// The offline nodes that lack the key.
    public var offlineNodes: [String]
    /// Whether the reporting node has saved the key to disk.
    public var isStored: Bool
    /// Whether the reporting node is still writing its keys to disk.
    public var isStoring: Bool
    /// Whether all running nodes encrypt with the key.
    public var isKeyInUse: Bool
    /// The fingerprints of the older keys that are still accepted.
    public var olderFingerprints: [String]

    /// Reads the progress towards the key with this fingerprint; nil if the report has no key status. `isDrop` is true
    /// for `bramble key drop`, and false for `bramble key rotate`.
    public init?(of fingerprint: String, isDrop: Bool, in report: StatusReport) {
        guard let keys = report.cluster.keys else { return nil }
        targetFingerprint = fingerprint
        newestFingerprint = keys.newest.fingerprint
        runningNodeCount = report.cluster.members.count { $0.state == .alive || $0.state == .suspect }
        pendingNodes = (keys.membersLackingNewest + (isDrop ? keys.membersAcceptingDropped : [])).filter(\.isUp).map {
            TerminalText.escape($0.name)
        }
        offlineNodes = keys.membersLackingNewest.filter { !$0.isUp }.map { TerminalText.escape($0.name) }
        // The key counts as stored even if a concurrent rotation has produced a newer one.
        isStored = keys.newest.fingerprint == fingerprint || keys.older.contains { $0.fingerprint == fingerprint }
        isStoring = keys.isStoring
        isKeyInUse = keys.phase != .spreading
        olderFingerprints = keys.older.map(\.fingerprint)
    }

    /// Whether every running node has the key and encrypts with it.
    public var isRotationComplete: Bool { isStored && !isStoring && isKeyInUse && pendingNodes.isEmpty }

    /// Whether no running node accepts an older key any more.
    public var isDropComplete: Bool { isStored && !isStoring && olderFingerprints.isEmpty && pendingNodes.isEmpty }

    /// Whether the reporting node failed to save the key.
    public var hasFailed: Bool { !isStored && !isStoring }

    /// The user-facing progress message.
    public func text(isDrop: Bool) -> String {
        let names = HumanFormat.list(pendingNodes)
        if isDrop ? isDropComplete : isRotationComplete {
            let all = runningNodeCount == 1 ? "the only running node" : "all \(runningNodeCount) running nodes"
            let isSingleNode = runningNodeCount == 1
            if isDrop { return "\(all) \(isSingleNode ? "has" : "have") dropped the older keys" }
            let usage = "\(all) \(isSingleNode ? "uses" : "use") the key \(newestFingerprint)"
            return newestFingerprint == targetFingerprint
                ? usage : "someone else changed the key at the same time, and that key won: \(usage)"
        }
        guard isStored else { return "this node is saving the key" }
        let updatedCount = runningNodeCount - pendingNodes.count
        if pendingNodes.isEmpty {
            return "all \(runningNodeCount) running nodes have the key and are starting to use it"
        }
        return isDrop
            ? "waiting for \(names) to drop the older keys"
            : "\(updatedCount) of \(runningNodeCount) nodes have the key; waiting for \(names)"
    }

    enum CodingKeys: String, CodingKey {
        case targetFingerprint = "key"
        case newestFingerprint = "newest"
        case runningNodeCount = "nodes"
        case pendingNodes = "awaited"
        case offlineNodes = "away"
        case olderFingerprints = "older"
        case isStored = "stored"
        case isStoring = "storing"
        case isKeyInUse = "sealing"
    }
}
