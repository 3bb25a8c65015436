internal import Glibc

/// The process's limit on open files (`RLIMIT_NOFILE`). A connection uses one descriptor, or two while sending a file.
enum OpenFileLimit {
    /// Descriptors reserved for the rest of the process.
    private static let reservedDescriptors = 128

    /// Raises the soft limit as far as needed and allowed, and returns how many connections fit within it.
    static func raise(connections: Int) -> Int {
        var limit = rlimit()
        guard getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return connections }
        let needed = rlim_t(connections * 2 + reservedDescriptors)
        if limit.rlim_cur < needed {
            var raised = limit
            raised.rlim_cur = min(needed, limit.rlim_max)
            if setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &raised) == 0 { limit = raised }
        }
        return max(1, Int(min(limit.rlim_cur, needed)) - reservedDescriptors) / 2
    }
}
