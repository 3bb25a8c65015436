public import Releases
internal import Synchronization

/// Tells somebody which files should be looked at: those that could not be read, and those that nobody has checked.
final class CorruptionReporter: Sendable {
    private let handler = Mutex<(@Sendable (ObjectID, _ isBroken: Bool) -> Void)?>(nil)

    func setHandler(_ handler: @escaping @Sendable (ObjectID, Bool) -> Void) { self.handler.withLock { $0 = handler } }

    func report(_ object: ObjectID, isBroken: Bool) { handler.withLock { $0 }?(object, isBroken) }
}

extension ServedSite {
    /// From now on, `listener` is told of each object that could not be read for a visitor, and of each large one when it is first
    /// sent. It is called on event loops: it must not block.
    public func onSuspectedCorruption(_ handler: @escaping @Sendable (ObjectID, _ isBroken: Bool) -> Void) {
        corruptionReporter.setHandler(handler)
    }
}

/// Which of a release's files have been sent since it was prepared.
final class SentFileSet: Sendable {
    private let bits: Mutex<[UInt64]>

    init(count: Int) { bits = Mutex(Array(repeating: 0, count: (count + 63) / 64)) }

    /// Whether this is the first time.
    func insert(_ position: Int) -> Bool {
        bits.withLock { bits in
            guard position / 64 < bits.count else { return false }
            let bit = UInt64(1) << UInt64(position % 64)
            defer { bits[position / 64] |= bit }
            return bits[position / 64] & bit == 0
        }
    }
}
