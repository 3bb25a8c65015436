internal import NodeCore

/// A FIFO queue of the node's actions that prevents reentrancy. Executing an action may produce more actions, which run
/// only after all earlier ones.
struct ActionQueue {
    private var actions: [Action] = []
    private var nextIndex = 0
    private var isProcessing = false

    /// Appends actions. Returns true if the caller must process the queue, because no outer call is doing so.
    mutating func enqueue(_ newActions: [Action]) -> Bool {
        actions += newActions
        defer { isProcessing = true }
        return !isProcessing
    }

    /// Removes and returns the next action; nil when the queue is empty.
    mutating func dequeue() -> Action? {
        guard nextIndex < actions.count else {
            (actions, nextIndex, isProcessing) = ([], 0, false)
            return nil
        }
        defer { nextIndex += 1 }
        return actions[nextIndex]
    }
}
