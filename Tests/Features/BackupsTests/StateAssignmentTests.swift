import Backups
import Testing
import Wire

@Suite("Which node gets which apps' state")
struct StateAssignmentTests {
    private static func id(_ number: UInt64) -> NodeID { NodeID(high: 0, low: number) }

    private static func node(_ number: UInt64, _ name: String, isPresent: Bool = true) -> StateAssignment.Node {
        StateAssignment.Node(id: id(number), name: name, isPresent: isPresent)
    }

    private let states = [(1, "ash"), (2, "oak"), (3, "yew")].map { (number: UInt64, name: String) in
        RestoredState(source: Self.id(number), name: name, apps: ["guestbook"], bytes: 1)
    }

    @Test("the same node comes before the same name, even while it is off")
    func sameNode() {
        let assignment = StateAssignment(nodes: [
            Self.node(7, "ash"), Self.node(1, "renamed", isPresent: false), Self.node(8, "oak"),
        ])
        #expect(assignment.assign(states, choices: [:], usesAnyNode: false).map(\.target?.low) == [1, 8, nil])
        #expect(assignment.assign(states, choices: [:], usesAnyNode: true).map(\.target?.low) == [1, 8, 7])
    }

    @Test("a choice comes first, and takes its node from the others")
    func choices() {
        let assignment = StateAssignment(nodes: [Self.node(8, "oak"), Self.node(9, "elm")])
        let chosen = assignment.assign(
            states, choices: [Self.id(1): .drop, Self.id(3): .node(Self.id(8))], usesAnyNode: true)
        #expect(chosen.map(\.name) == ["oak", "yew"] && chosen.map(\.target?.low) == [9, 8])
        #expect(assignment.assign(states, choices: [Self.id(2): .wait], usesAnyNode: true)[1].target == nil)
    }

    @Test("only nodes that join later claim what waits: by name first, and each one state")
    func claims() throws {
        let old = Self.node(7, "old")
        var waiting = StateAssignment(nodes: [old]).assign(states, choices: [:], usesAnyNode: false)
        let later = StateAssignment(nodes: [old, Self.node(8, "elm"), Self.node(9, "ash")])
        #expect([7, 8, 9].map { later.claim(of: Self.id($0), among: waiting)?.name } == [nil, "oak", "ash"])
        waiting[1].assign(to: Self.id(8))
        waiting[1].isInstalled = true
        #expect(later.claim(of: Self.id(8), among: waiting) == nil)
    }
}
