import Wire

/// Which links between hosts are open, and their conditions. Each direction is a separate link.
struct Topology: Sendable {
    private let count: Int
    /// For each link, the number of active faults that cut it. Faults can overlap.
    private var cutCounts: [UInt16]
    /// The links with a long clog. They lose nothing, but don't count as connected.
    private var clogged: Set<Int> = []
    /// Applies unless one end of a link has its own `hostConditions`.
    private var defaultConditions: LinkConditions
    private var hostConditions: [LinkConditions?]

    init(hosts count: Int, conditions: LinkConditions) {
        self.count = count
        cutCounts = Array(repeating: 0, count: count * count)
        defaultConditions = conditions
        hostConditions = Array(repeating: nil, count: count)
    }

    /// The link's position in arrays with one element per link.
    func linkIndex(_ from: HostID, _ to: HostID) -> Int { from.index * count + to.index }

    func isOpen(_ from: HostID, _ to: HostID) -> Bool { cutCounts[linkIndex(from, to)] == 0 }

    /// Adds a cut to the link. It is open again when `reopen` has undone each one.
    mutating func close(_ from: HostID, _ to: HostID) { cutCounts[linkIndex(from, to)] += 1 }
    mutating func reopen(_ from: HostID, _ to: HostID) {
        cutCounts[linkIndex(from, to)] -= cutCounts[linkIndex(from, to)] > 0 ? 1 : 0
    }

    mutating func openAll() { (cutCounts, clogged) = (cutCounts.map { _ in 0 }, []) }

    mutating func setClogged(_ link: Int, _ isClogged: Bool) {
        if isClogged { clogged.insert(link) } else { clogged.remove(link) }
    }

    subscript(from: HostID, to: HostID) -> LinkConditions {
        hostConditions[from.index] ?? hostConditions[to.index] ?? defaultConditions
    }

    mutating func setDefaultConditions(_ value: LinkConditions) { defaultConditions = value }

    /// Overrides the conditions of the links to and from this host; nil restores the default.
    mutating func set(_ value: LinkConditions?, at host: HostID) { hostConditions[host.index] = value }

    /// Returns the connected components of the running hosts. `states` is indexed by host.
    func components(_ states: [ProcessState]) -> [Component] {
        let running = states.indices.filter { states[$0] == .running }.map { HostID($0) }
        let stopped = states.indices.filter { states[$0] == .hung || states[$0] == .dead }.map { HostID($0) }
        var unvisited = Set(running)
        var components: [Component] = []
        for first in running where unvisited.contains(first) {
            var members = [first]
            unvisited.remove(first)
            var next = 0
            while next < members.count {
                let found = running.filter { unvisited.contains($0) && areConnected(members[next], $0) }
                members += found
                unvisited.subtract(found)
                next += 1
            }
            components.append(component(members.sorted(), running: running, stopped: stopped))
        }
        return components
    }

    private func component(_ members: [HostID], running: [HostID], stopped: [HostID]) -> Component {
        let outside = running.filter { !members.contains($0) }
        let isFullMesh = members.allSatisfy { left in members.allSatisfy { left == $0 || areConnected(left, $0) } }
        let isIsolated = members.allSatisfy { left in outside.allSatisfy { !isOpen(left, $0) && !isOpen($0, left) } }
        let stoppedHosts = stopped.filter { other in members.contains { areConnected($0, other) } }
        return Component(members: members, stoppedHosts: stoppedHosts, isCleanPartition: isFullMesh && isIsolated)
    }

    /// Whether both directions are open, and neither has a long clog.
    private func areConnected(_ left: HostID, _ right: HostID) -> Bool {
        isOpen(left, right) && isOpen(right, left)
            && (clogged.isEmpty
                || !clogged.contains(linkIndex(left, right)) && !clogged.contains(linkIndex(right, left)))
    }
}
