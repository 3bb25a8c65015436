import NodeCore
import Testing

struct NameOrderTests {
    @Test("names are sorted as people count")
    func sorts() {
        let sorted = [
            "", "7", "node", "node-1", "node-02", "node-2", "Node-3", "node-3", "node-10", "node-10-a", "node-10-b",
            "node-99999999999999999999999", "node-100000000000000000000000", "pi-Ash", "pi-elm", "ü",
        ]
        #expect(sorted.reversed().sorted(by: NameOrder.isBefore) == sorted)
        #expect(sorted.allSatisfy { !NameOrder.isBefore($0, $0) })
    }
}
