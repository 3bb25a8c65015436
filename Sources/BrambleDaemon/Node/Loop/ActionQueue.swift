internal import NodeCore

/// What the node wants done, in order. To do one thing may tell the node something, from which more follows: that comes when
/// all that was wanted before is done, and never in the middle of it.
struct ActionQueue {
    private var actions: [Action] = []
    private var nextIndex = 0
    private var isProcessing = false

    /// Puts these at the end. Says whether the caller is to work through all of it, because nobody does yet.
    mutating func enqueue(_ newActions: [Action]) -> Bool {
        actions += newActions
        defer { isProcessing = true }
        return !isProcessing
    }

    /// Takes out the next; nil when all is done.
    mutating func dequeue() -> Action? {
        guard nextIndex < actions.count else {
            (actions, nextIndex, isProcessing) = ([], 0, false)
            return nil
        }
        defer { nextIndex += 1 }
        return actions[nextIndex]
    }
}
