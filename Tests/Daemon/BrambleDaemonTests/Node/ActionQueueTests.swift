import NodeCore
import Testing
import Wire

@testable import BrambleDaemon

struct ActionQueueTests {
    private func release(_ number: UInt32) -> Action { .release(FloatingAddress(ip: .v4(number), virtualRouterID: 1)) }

    /// Works through it as the node thread does. Of each action, the number in its address; `consequences` follow from it.
    private func work(_ agenda: inout ActionQueue, consequences: [UInt32: [UInt32]]) -> [UInt32] {
        var done: [UInt32] = []
        while let action = agenda.dequeue() {
            guard case .release(let address) = action, case .v4(let number) = address.ip else { continue }
            done.append(number)
            let isForCaller = agenda.enqueue((consequences[number] ?? []).map(release))
            #expect(!isForCaller, "somebody works already")
        }
        return done
    }

    @Test("what follows from an action comes after all that was wanted with it, and what follows from that later still")
    func order() {
        var agenda = ActionQueue()
        let isForCaller = agenda.enqueue([1, 2, 3].map(release))
        #expect(isForCaller)
        #expect(work(&agenda, consequences: [1: [10, 11], 2: [20], 10: [100]]) == [1, 2, 3, 10, 11, 20, 100])
        let isForNext = agenda.enqueue([release(4)])
        #expect(isForNext, "the next one begins anew")
        #expect(work(&agenda, consequences: [:]) == [4])
    }
}
