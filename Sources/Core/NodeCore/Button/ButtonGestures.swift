public import Wire

/// Debounces a push button, and recognizes gestures from its edges.
///
/// A hold takes effect on release. So a stuck button never switches the machine off, and GPIO 3, which also wakes a
/// halted Pi, is high again before the halt.
public struct ButtonGestures: Sendable {
    /// What a person has done.
    public enum Gesture: Hashable, Sendable {
        /// The button was pressed and released within `holdTime`.
        case press
        /// The button has been down for `holdTime`. One of the three other hold gestures follows.
        case holdBegan
        /// The button was released after `holdBegan`.
        case holdEnded
        /// Edges were lost after `holdBegan`, so the hold doesn't count.
        case holdCancelled
        /// The button has been down for `stuckTime`. Its release has no effect.
        case stuck
    }

    private enum State {
        case up
        case pressed(since: Instant)
        case held(since: Instant)
        /// Down since before the start, so that the duration is unknown.
        case downAtStart(since: Instant)
        case stuck
    }

    /// How long a level must last to count.
    public static let debounceTime = Duration.milliseconds(30)
    /// How long a press must last to be a hold.
    public static let holdTime = Duration.seconds(3)
    /// After how long a hold is abandoned.
    public static let stuckTime = Duration.seconds(20)

    private var state: State
    /// When the level left that of `state`; nil while the two agree.
    private var changedAt: Instant?

    /// Starts with the button's current level. A button that is already down has no effect until it is pressed again.
    public init(isDown: Bool, at now: Instant) { state = isDown ? .downAtStart(since: now) : .up }

    /// When to call `advance(to:)`; nil while the button is idle or stuck.
    public var nextDeadline: Instant? { changedAt?.advanced(by: Self.debounceTime) ?? timeout }

    /// Handles an edge. `time` is when it occurred, so that a reader that was stalled can't turn a press into a hold.
    public mutating func record(isDown: Bool, at time: Instant) -> [Gesture] {
        let gestures = advance(to: time)
        let wasDown = if case .up = state { false } else { true }
        changedAt = isDown == wasDown ? nil : changedAt ?? time
        return gestures
    }

    /// Abandons the current gesture, because edges were lost.
    public mutating func reset() -> [Gesture] {
        defer { (state, changedAt) = (.up, nil) }
        return if case .held = state { [.holdCancelled] } else { [] }
    }

    /// Runs the timers that are due. All edges up to `now` must have been recorded.
    public mutating func advance(to now: Instant) -> [Gesture] {
        var gestures: [Gesture] = []
        while true {
            if let timeout, timeout <= changedAt ?? now {
                gestures.append(expire())
            } else if let changedAt, changedAt.advanced(by: Self.debounceTime) <= now {
                if let gesture = toggle(at: changedAt) { gestures.append(gesture) }
            } else {
                return gestures
            }
        }
    }

    private var timeout: Instant? {
        switch state {
        case .up, .stuck: nil
        case .pressed(let since): since.advanced(by: Self.holdTime)
        case .held(let since), .downAtStart(let since): since.advanced(by: Self.stuckTime)
        }
    }

    private mutating func expire() -> Gesture {
        guard case .pressed(let since) = state else {
            state = .stuck
            return .stuck
        }
        state = .held(since: since)
        return .holdBegan
    }

    /// Accepts a level that has outlasted `debounceTime`.
    private mutating func toggle(at time: Instant) -> Gesture? {
        let before = state
        (state, changedAt) = (.up, nil)
        switch before {
        case .up: state = .pressed(since: time)
        case .pressed: return .press
        case .held: return .holdEnded
        case .downAtStart, .stuck: break
        }
        return nil
    }
}
