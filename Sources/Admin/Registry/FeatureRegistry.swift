internal import Synchronization

/// What the features add to a table, such as the table of settings. The program fills it before anything reads it.
public final class FeatureRegistry<Element: Sendable>: Sendable {
    private let storage = Mutex((elements: [Element](), isRead: false))

    /// Creates an empty registry.
    public init() {}

    /// The elements, in the order of their registration.
    public var elements: [Element] {
        storage.withLock {
            $0.isRead = true
            return $0.elements
        }
    }

    /// Adds elements. Tables are computed only once, so doing that after the first read is a programming error.
    public func register(_ elements: [Element]) {
        storage.withLock {
            precondition(!$0.isRead, "a feature was registered too late")
            $0.elements += elements
        }
    }
}
