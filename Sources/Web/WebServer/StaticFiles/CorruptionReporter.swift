public import Releases
internal import Synchronization

/// Reports objects that need an integrity check: those that couldn't be read, and those that haven't been verified yet.
final class CorruptionReporter: Sendable {
    /// A closure directly in a `Mutex` gains two reabstraction thunks with each `withLock`, until the stack overflows.
    private struct Handler {
        let call: @Sendable (ObjectID, _ isBroken: Bool) -> Void
    }

    private let handler = Mutex<Handler?>(nil)

    func setHandler(_ handler: @escaping @Sendable (ObjectID, Bool) -> Void) {
        self.handler.withLock { $0 = Handler(call: handler) }
    }

    /// `isBroken` means that reading the object failed. Otherwise it only hasn't been verified yet.
    func report(_ object: ObjectID, isBroken: Bool) { handler.withLock { $0 }?.call(object, isBroken) }
}

extension ServedSite {
    /// Sets the handler for objects that need an integrity check.
    ///
    /// `handler` receives each object that couldn't be read for a client (`isBroken`), and each large object when it is
    /// first sent. It is called on event loops and must not block.
    public func onSuspectedCorruption(_ handler: @escaping @Sendable (ObjectID, _ isBroken: Bool) -> Void) {
        corruptionReporter.setHandler(handler)
    }
}

/// A bit set of the files of a release that have been sent since it was prepared.
final class SentFileSet: Sendable {
    private let bits: Mutex<[UInt64]>

    init(count: Int) { bits = Mutex(Array(repeating: 0, count: (count + 63) / 64)) }

    /// Marks the file at this manifest position as sent. Returns true the first time.
    func insert(_ position: Int) -> Bool {
        bits.withLock { bits in
            guard position / 64 < bits.count else { return false }
            let bit = UInt64(1) << UInt64(position % 64)
            defer { bits[position / 64] |= bit }
            return bits[position / 64] & bit == 0
        }
    }
}
