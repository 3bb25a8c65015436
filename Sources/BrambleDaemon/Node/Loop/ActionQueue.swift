internal import NodeCore

/// What the node wants done, in order. To do one thing may tell the node something, from which more follows: that comes when
/// all that was wanted before is done, and never in the middle of it.
struct Agenda {
    private var actions: [Action] = []
    private var next = 0
    private var isWorked = false

    /// Puts these at the end. Says whether the caller is to work through all of it, because nobody does yet.
    mutating func add(_ more: [Action]) -> Bool {
        actions += more
        defer { isWorked = true }
        return !isWorked
    }

    /// Takes out the next; nil when all is done.
    mutating func take() -> Action? {
        guard next < actions.count else {
            (actions, next, isWorked) = ([], 0, false)
            return nil
        }
        defer { next += 1 }
        return actions[next]
    }
}
