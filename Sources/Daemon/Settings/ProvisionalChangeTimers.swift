internal import ClusterState
internal import FeatureKit

/// Undoes each provisional change when its time is up. A restart of the daemon starts that time again on this node.
struct ProvisionalChangeTimers {
    private let mailbox: Mailbox
    private var timers: [ProvisionalChange: (deadline: ContinuousClock.Instant, task: Task<Void, Never>)] = [:]

    init(mailbox: Mailbox) { self.mailbox = mailbox }

    /// Runs a timer for each of these changes, and cancels the others.
    mutating func update(_ changes: [ProvisionalChange]) {
        for change in timers.keys where !changes.contains(change) { timers.removeValue(forKey: change)?.task.cancel() }
        for change in changes where timers[change] == nil {
            let delay = Duration.seconds(change.seconds)
            let task = Task { [mailbox] in
                guard await sleepUnlessCancelled(delay) else { return }
                mailbox.post(.updateSettings { replica, _ in replica.expire(change) })
            }
            timers[change] = (.now + delay, task)
        }
    }

    /// The whole seconds until each change is undone.
    var secondsLeft: [ProvisionalChange: Int] {
        timers.mapValues { max(0, Int(($0.deadline - .now).components.seconds)) }
    }
}
