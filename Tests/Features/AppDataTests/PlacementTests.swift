import Testing
import Wire

@testable import AppData

private func node(_ number: Int) -> NodeID { NodeID(high: 0, low: UInt64(number)) }

/// A cluster whose etcd refuses what the real one does.
private struct Model {
    var placement = Placement(members: [.init(id: "1", node: node(1))], primary: node(1))
    var known: Set = [node(1)]
    var present: Set = [node(1)]
    var overdue: Set<NodeID> = []

    var hasMajority: Bool { 2 * placement.voters.count(where: present.contains) > placement.voters.count }

    /// Executes one step. Returns false if none is due, or etcd refuses it.
    mutating func step() -> Bool {
        guard hasMajority, let step = placement.nextStep(known: known, ready: present.sorted(), overdue: overdue) else {
            return false
        }
        var next = self
        switch step {
        case .setCopies(let nodes): next.placement.copies = nodes
        case .addLearner(let node):
            guard placement.voters.allSatisfy(present.contains) else { return false }
            #expect(!placement.members.contains { $0.isLearner || $0.node == node })
            next.placement.members.append(.init(id: "\(node)", node: node, isLearner: true))
        case .promote(let member):
            next.placement.members = placement.members.map { $0 == member ? .init(id: $0.id, node: $0.node) : $0 }
        case .remove(let member): next.placement.members.removeAll { $0 == member }
        }
        #expect(next.hasMajority, "\(step) would end the majority of \(self)")
        self = next
        return true
    }

    mutating func settle() { #expect((0..<20).contains { _ in !step() }, "it never settles: \(self)") }

    mutating func add(_ numbers: Int...) {
        known.formUnion(numbers.map(node))
        present.formUnion(numbers.map(node))
        settle()
    }
}

struct PlacementTests {
    private var model = Model()

    @Test("Two nodes have one vote, which follows the primary. Three have three, and a fourth has no copy")
    mutating func growth() {
        model.add(2)
        #expect(model.placement.copies.count == 2 && model.placement.voters == [node(1)])
        model.placement.primary = node(2)
        model.settle()
        #expect(model.placement.voters == [node(2)] && !model.placement.survivesAnyLoss)
        model.add(3, 4)
        #expect(model.placement.survivesAnyLoss && model.placement.copies == [1, 2, 3].map(node))
    }

    @Test("An absent node keeps its place until it is overdue and there is a spare, or it is forgotten")
    mutating func absence() {
        model.add(2, 3)
        model.present.remove(node(3))
        model.add(4)
        #expect(model.placement.copies == [1, 2, 3].map(node))
        model.overdue = [node(3)]
        model.settle()
        #expect(model.placement.survivesAnyLoss && model.placement.copies == [1, 2, 4].map(node))
        (model.known, model.present) = ([node(1), node(2)], [node(1), node(2)])
        model.settle()
        #expect(model.placement.copies == [1, 2].map(node) && model.placement.voters == [node(1)])
    }

    @Test("No step ends a majority or drops the primary, and all nodes that are on settle in the right shape")
    func randomFaults() {
        for seed in 0..<UInt64(2000) {
            var (random, model) = (SeededGenerator(seed: seed), Model())
            _ = model.step()
            for _ in 0..<40 {
                let some = node(.random(in: 1...5, using: &random))
                switch Int.random(in: 0..<8, using: &random) {
                case 0, 1:
                    model.known.insert(some)
                    model.present.insert(some)
                    model.overdue.remove(some)
                case 2: model.present.remove(some)
                case 3 where !model.present.contains(some): model.overdue.insert(some)
                case 4 where !model.present.contains(some) && model.placement.primary != some: model.known.remove(some)
                case 5 where model.placement.copies.contains(some) && model.present.contains(some):
                    model.placement.primary = some
                default: _ = model.step()
                }
                #expect(model.placement.primary.map(model.placement.copies.contains) == true, "seed \(seed)")
            }
            (model.present, model.overdue) = (model.known, [])
            model.settle()
            guard model.hasMajority else { continue }
            let (placement, count) = (model.placement, min(3, model.known.count))
            #expect(placement.copies.count == count, "seed \(seed)")
            #expect(
                count == 3 ? placement.survivesAnyLoss : placement.members.map(\.node) == [placement.primary],
                "seed \(seed)")
        }
    }

    @Test("Only the founder starts a new etcd, and a member without its log joins again")
    func etcdActions() {
        let member = model.placement.members[0]
        func action(on number: Int = 1, _ placement: Placement?, hasData: Bool, mayFound: Bool = false, down: Int = 0)
            -> EtcdAction
        {
            EtcdAction(
                on: node(number), placement: placement, hasData: hasData, mayFound: mayFound, downtime: .seconds(down))
        }
        #expect(action(nil, hasData: false, mayFound: true) == .found && action(nil, hasData: false) == .wait)
        #expect(action(nil, hasData: true, mayFound: true) == .run(members: [node(1)]))
        #expect(action(model.placement, hasData: false, mayFound: true) == .leave(member))
        #expect(action(model.placement, hasData: true, down: 121) == .leave(member))
        #expect(action(on: 2, model.placement, hasData: true) == .reset)
    }
}
