package import ControlAPI
package import NodeCore

/// This node's log in memory, its answer to the button, and its shutdown. No call blocks.
package protocol MachineAccess: Sendable {
    /// The longest time that a graceful stop of the daemon takes.
    var maxShutdownDuration: Duration { get }

    /// Returns the daemon's latest log lines, oldest first.
    /// - Parameter bootMilliseconds: The Unix time at which the monotonic clock was zero.
    func logLines(bootMilliseconds: Int64) -> [LogLine]
    /// Passes a gesture to the node. If that agrees to switch off, it calls `switchOff`, which must not block.
    func press(_ gesture: ButtonGestures.Gesture, isClusterUpdating: Bool, switchOff: @escaping @Sendable () -> Void)
    /// Tells the node that the machine can't be switched off after all.
    func reportFailedPowerOff(_ reason: String)
}
