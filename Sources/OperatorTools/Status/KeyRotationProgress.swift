public import ControlAPI
internal import Settings

/// The progress of rotating the cluster key or dropping old keys, read from a status report.
public struct KeyRotationProgress: Codable, Hashable, Sendable {
    /// The fingerprint of the key that all nodes should use.
    public var key: String
    /// The fingerprint of the newest key. It differs from `key` if a concurrent rotation won.
    public var newest: String
    /// The number of running nodes.
    public var nodes: Int
    /// The running nodes that lack the key, or still accept a key that is being dropped.
    public var awaited: [String]
    /// The offline nodes that lack the key.
    public var away: [String]
    /// Whether the reporting node has saved the key to disk.
    public var isStored: Bool
    /// Whether the reporting node is still writing its keys to disk.
    public var isStoring: Bool
    /// Whether all running nodes encrypt with the key.
    public var isSealing: Bool
    /// The fingerprints of the older keys that are still accepted.
    public var older: [String]

    /// Reads the progress towards the key with this fingerprint; nil if the report has no key status.
    public init?(of key: String, isDrop: Bool, in report: StatusReport) {
        guard let keys = report.cluster.keys else { return nil }
        self.key = key
        newest = keys.newest.fingerprint
        nodes = report.cluster.members.count { $0.state == .alive || $0.state == .suspect }
        awaited = (keys.lacking + (isDrop ? keys.notDropped : [])).filter(\.isUp).map { TerminalText.escape($0.name) }
        away = keys.lacking.filter { !$0.isUp }.map { TerminalText.escape($0.name) }
        // The key counts as stored even if a concurrent rotation has produced a newer one.
        isStored = keys.newest.fingerprint == key || keys.older.contains { $0.fingerprint == key }
        isStoring = keys.isStoring
        isSealing = keys.phase != .spreading
        older = keys.older.map(\.fingerprint)
    }

    /// Whether every running node has the key and encrypts with it.
    public var isRotationComplete: Bool { isStored && !isStoring && isSealing && awaited.isEmpty }

    /// Whether no running node accepts an older key any more.
    public var isDropComplete: Bool { isStored && !isStoring && older.isEmpty && awaited.isEmpty }

    /// Whether the reporting node failed to save the key.
    public var hasFailed: Bool { !isStored && !isStoring }

    /// The user-facing progress message.
    public func text(isDrop: Bool) -> String {
        let names = HumanFormat.list(awaited)
        if isDrop ? isDropComplete : isRotationComplete {
            let all = nodes == 1 ? "the only running node" : "all \(nodes) running nodes"
            let isSingleNode = nodes == 1
            if isDrop { return "\(all) \(isSingleNode ? "has" : "have") dropped the older keys" }
            let usage = "\(all) \(isSingleNode ? "uses" : "use") the key \(newest)"
            return newest == key ? usage : "someone else changed the key at the same time, and that key won: \(usage)"
        }
        guard isStored else { return "this node is saving the key" }
        let count = nodes - awaited.count
        if awaited.isEmpty { return "all \(nodes) running nodes have the key and are starting to use it" }
        return isDrop
            ? "waiting for \(names) to drop the older keys"
            : "\(count) of \(nodes) nodes have the key; waiting for \(names)"
    }

    enum CodingKeys: String, CodingKey {
        case key, newest, nodes, awaited, away, older
        case isStored = "stored"
        case isStoring = "storing"
        case isSealing = "sealing"
    }
}
