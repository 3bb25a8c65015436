internal import CLinux

/// The capabilities(7) of the calling thread.
public enum Capabilities {
    /// Permanently drops all capabilities of the calling thread and of every program it starts, even as root.
    ///
    /// Other threads keep theirs. If an unprivileged process may not call capset, this thread keeps its own too, but
    /// its child programs still get none. If memory is locked and RLIMIT_MEMLOCK cannot be lifted, CAP_IPC_LOCK is
    /// kept, because allocations would fail without it.
    /// - Returns: nil on success or if there were none to drop; otherwise the error, and some may remain.
    public static func dropAll() -> SystemError? {
        let code = bramble_drop_capabilities()
        guard code != 0 else { return nil }
        return SystemError(
            operation: "give up the thread's capabilities", code: code,
            advice: "Allow the service to call prctl and capset (SystemCallFilter= in its unit), or run it without "
                + "capabilities.")
    }
}
