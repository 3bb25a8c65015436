internal import Wire

/// A state that changes only after the opposite has been observed without interruption for some time.
struct Hysteresis: Sendable {
    let onDelay: Duration
    let offDelay: Duration
    var isOn = false
    private var changingSince: Instant?

    init(onAfter onDelay: Duration, offAfter offDelay: Duration) { (self.onDelay, self.offDelay) = (onDelay, offDelay) }

    /// Records an observation. If it is neither bad nor good, the state stays.
    mutating func update(isBad: Bool, isGood: Bool, at now: Instant) {
        guard isOn ? isGood : isBad else { return changingSince = nil }
        let since = changingSince ?? now
        changingSince = since
        guard since.duration(to: now) >= (isOn ? offDelay : onDelay) else { return }
        (isOn, changingSince) = (!isOn, nil)
    }
}
