extension Array where Element: Sendable {
    /// Transforms the elements concurrently, at most `limit` at a time, and keeps their order.
    package func concurrentMap<Value: Sendable>(
        limit: Int = .max, _ transform: @escaping @Sendable (Element) async -> Value
    ) async -> [Value] {
        await withTaskGroup(of: (Int, Value).self) { group in
            var values = [Value?](repeating: nil, count: count)
            for (index, element) in enumerated() {
                if index >= limit, let (done, value) = await group.next() { values[done] = value }
                group.addTask { (index, await transform(element)) }
            }
            for await (done, value) in group { values[done] = value }
            return values.compactMap { $0 }
        }
    }
}
