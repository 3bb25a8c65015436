/// The order of a list to which the core and the features add elements, by the elements' names.
package struct ListOrder: Sendable, ExpressibleByArrayLiteral {
    private let names: [String]

    /// Creates an order. Elements whose names aren't listed go where `"*"` is, or else to the end.
    package init(arrayLiteral names: String...) { self.names = names }

    /// Returns the elements in this order. The sort is stable.
    package func sorted<Element>(_ elements: [Element], by name: (Element) -> String) -> [Element] {
        let ranks = Dictionary(zip(names, 0...)) { first, _ in first }
        let unlisted = ranks["*"] ?? names.count
        return elements.map { (rank: ranks[name($0)] ?? unlisted, element: $0) }.sorted { $0.rank < $1.rank }
            .map(\.element)
    }
}
