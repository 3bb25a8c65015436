internal import Wire

/// Decides which nodes keep a copy of the data, and which of them vote in etcd.
///
/// Three copies have three voters. Two copies have one, on the primary, because two voters would both be needed for a
/// majority. etcd changes one member at a time, so this returns one step, and is called again with its result.
struct Placement: Equatable, Sendable {
    /// A member of etcd.
    struct Member: Equatable, Sendable {
        /// etcd's ID for it.
        var id: String
        var node: NodeID
        var isLearner = false
        /// Whether it has ever connected.
        var hasStarted = true
    }

    enum Step: Equatable {
        case setCopies([NodeID])
        case addLearner(NodeID)
        /// etcd refuses this until the learner has caught up.
        case promote(Member)
        case remove(Member)
    }

    static let maxCopies = 3

    var copies: [NodeID] = []
    var members: [Member] = []
    var primary: NodeID?
    /// The holders of the folders' leases, in the order of the apps' names.
    var owners: [NodeID] = []

    /// The node that should have the vote if there is only one.
    var anchor: NodeID? { primary ?? owners.first }
    var voters: [NodeID] { members.filter { !$0.isLearner }.map(\.node) }

    /// Whether the loss of any node leaves a majority.
    var survivesAnyLoss: Bool { copies.count == Self.maxCopies && Set(voters) == Set(copies) }

    /// Returns the nodes with a copy in the order in which they should own a folder. Three share the apps. Of two, the
    /// voter gets all, because nothing runs without it.
    func preferredOwners(of app: String) -> [NodeID] {
        guard copies.count == Self.maxCopies else {
            return copies.filter(voters.contains) + copies.filter { !voters.contains($0) }
        }
        let first = app.utf8.reduce(0) { $0 + Int($1) } % copies.count
        return Array(copies.sorted()[first...] + copies.sorted()[..<first])
    }

    /// Returns the next change; nil if none is due.
    /// - Parameters:
    ///   - known: The nodes of the cluster, present or not.
    ///   - ready: The present nodes that can run the engines, the preferred ones first.
    ///   - overdue: The nodes that have been absent for so long that a spare one takes their place.
    func nextStep(known: Set<NodeID>, ready: [NodeID], overdue: Set<NodeID>) -> Step? {
        var wanted = (copies.isEmpty ? voters : copies).filter { known.contains($0) || $0 == primary }
        for spare in ready where !wanted.contains(spare) {
            if wanted.count < Self.maxCopies {
                wanted.append(spare)
            } else if let anchor, let index = wanted.firstIndex(where: { overdue.contains($0) && $0 != anchor }) {
                wanted[index] = spare
            }
        }
        guard !wanted.isEmpty else { return nil }
        guard wanted == copies else { return .setCopies(wanted) }

        let remaining = voters.filter(copies.contains)
        // The vote only moves to a node that is there to take it.
        let candidates =
            [anchor].compactMap { $0 }.filter(ready.contains) + remaining.filter(ready.contains) + remaining + copies
        let desired = copies.count == Self.maxCopies ? copies : Array(candidates.filter(copies.contains).prefix(1))
        func isStale(_ member: Member) -> Bool {
            guard !member.isLearner else { return !desired.contains(member.node) || !ready.contains(member.node) }
            let others = voters.filter { $0 != member.node }
            return !copies.contains(member.node) && 2 * others.count(where: ready.contains) > others.count
        }
        // etcd takes one learner at a time, and no new member while a voter is down.
        if let stale = members.first(where: isStale) { return .remove(stale) }
        if let learner = members.first(where: \.isLearner) { return .promote(learner) }
        if let node = desired.first(where: { ready.contains($0) && !voters.contains($0) }) { return .addLearner(node) }
        guard desired.allSatisfy({ voters.contains($0) && ready.contains($0) }) else { return nil }
        return members.first { !desired.contains($0.node) }.map(Step.remove)
    }
}
