internal import CLinux
internal import Glibc

/// Real-time scheduling and memory locking for a thread with millisecond deadlines.
public enum RealTime {
    /// The outcome of `request(priority:)`, with an error and advice for each part that was denied.
    public struct Grant: Hashable, Sendable, CustomStringConvertible {
        /// The priority that the calling thread now has under SCHED_RR; nil if it was refused.
        public let priority: Int32?
        /// Why the priority was denied.
        public let schedulingError: SystemError?
        /// Whether pages, once touched, stay in memory.
        public let isMemoryLocked: Bool
        /// Why memory is not locked.
        public let memoryLockError: SystemError?

        /// Whether everything was granted.
        public var isComplete: Bool { priority != nil && isMemoryLocked }

        /// One or two sentences for a log.
        public var description: String {
            let scheduling = priority.map { "real-time priority \($0) granted" } ?? schedulingError?.description
            let memory = isMemoryLocked ? "memory locked" : memoryLockError?.description
            return [scheduling, memory].compactMap(\.self).joined(separator: "; ")
        }
    }

    /// Requests SCHED_RR with `priority` (1…99) for the calling thread, and locks the process's memory.
    ///
    /// New threads and child processes do not inherit the priority. Pages are locked on first use (MCL_ONFAULT), so
    /// unused ones do not become resident. Memory is locked only if RLIMIT_MEMLOCK does not apply, because MCL_FUTURE
    /// under a limit would make later allocations fail.
    public static func request(priority: Int32) -> Grant {
        let scheduling = setPriority(priority)
        let memory = lockMemory()
        return Grant(
            priority: scheduling == nil ? priority : nil, schedulingError: scheduling,
            isMemoryLocked: memory == nil, memoryLockError: memory)
    }

    /// Requests SCHED_RR with `priority` (1…99) for the calling thread only. Returns nil on success, otherwise the
    /// error.
    public static func setPriority(_ priority: Int32) -> SystemError? {
        guard bramble_set_scheduler(SCHED_RR | SCHED_RESET_ON_FORK, priority) != 0 else { return nil }
        return .fromErrno("get real-time priority \(priority)") { code in
            code == EPERM
                ? "Give the service CAP_SYS_NICE, or LimitRTPRIO=\(priority) or more. "
                    + "Without it, advertisements can be late when the machine is busy." : nil
        }
    }

    /// Returns the calling thread to normal scheduling.
    public static func dropPriority() { _ = bramble_set_scheduler(SCHED_OTHER | SCHED_RESET_ON_FORK, 0) }

    static func lockMemory() -> SystemError? {
        let operation = "lock memory"
        let advice =
            "Give the service LimitMEMLOCK=infinity or CAP_IPC_LOCK. Without it, advertisements can be late when "
            + "memory has to be read from the card."
        guard bramble_is_memlock_unlimited() != 0 || bramble_has_capability(CAP_IPC_LOCK) != 0 else {
            return SystemError(operation: operation, code: EPERM, advice: advice)
        }
        guard mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) != 0 else { return nil }
        return .fromErrno(operation) { _ in advice }
    }
}
