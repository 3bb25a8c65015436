internal import Backups
internal import ClusterState
internal import NodeCore

/// Selects the apps' state of a restore. While some is reported lost, only a person's choice replaces any other.
struct StateSelection: Sendable {
    /// What is restored, with its nodes.
    private(set) var states: [RestoredState] = []
    /// What is left out, because its node has newer state.
    private(set) var skipped: [RestoredState] = []

    init(_ saved: SavedCluster, stated: [String: String], node: NodeSnapshot, isBlank: Bool) throws(RestoreFailure) {
        let (chooser, lost) = (StateChooser(node), CardStateReport(node: node).lost)
        let choices = try chooser.choices(stated, for: saved.states)
        for var state in chooser.assignment.assign(saved.states, choices: choices, usesAnyNode: isBlank) {
            let own = lost.filter { ($0.state.origin ?? $0.node) == state.source || $0.state.name == state.name }
            // A backup that has the record of a loss was made after it.
            let vanished = own.filter { $0.state.origin != nil && saved.records[CardState.key($0.node)] == nil }
            state.losses = vanished.map(\.node)
            let isReplaced = own.contains { $0.state.origin == nil }
            guard !isBlank, !lost.isEmpty, choices[state.source] == nil, let target = state.target,
                target == state.source || !isReplaced && node.records[CardState.key(target)] != nil
            else {
                states.append(state)
                continue
            }
            let missing = Set(vanished.flatMap(\.state.apps))
            if let part = Self.part(of: state, in: saved, where: missing.contains) { states.append(part) }
            if let rest = Self.part(of: state, in: saved, where: { !missing.contains($0) }) { skipped.append(rest) }
        }
    }

    private static func part(of state: RestoredState, in saved: SavedCluster, where isIncluded: (String) -> Bool)
        -> RestoredState?
    {
        let folders = saved.stateFolders.filter { $0.node == state.source && isIncluded($0.app) }
        guard !folders.isEmpty else { return nil }
        var part = RestoredState(
            source: state.source, name: state.name, apps: folders.map(\.app).sorted(),
            bytes: folders.reduce(0) { $0 + $1.size })
        part.assign(to: state.target)
        part.losses = state.losses
        return part
    }
}
