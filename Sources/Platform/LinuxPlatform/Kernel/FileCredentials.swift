internal import CLinux
internal import Glibc

/// The credentials that the calling thread uses for file access (setfsuid(2), setfsgid(2) and supplementary groups).
public enum FileCredentials {
    /// A local user account and its groups.
    public struct User: Hashable, Sendable {
        /// The user name.
        public let name: String
        /// The user ID.
        public let uid: UInt32
        fileprivate let groups: [gid_t]

        /// Looks up a user by name or numeric ID; nil if there is none.
        public init?(_ name: String) {
            // The reentrant calls are needed because getpwnam(3) returns a buffer shared by all threads.
            let found = withUnsafeTemporaryAllocation(of: CChar.self, capacity: 1 << 16) { memory -> User? in
                guard let start = memory.baseAddress else { return nil }
                var entry = passwd()
                var result: UnsafeMutablePointer<passwd>?
                if let uid = uid_t(name) { getpwuid_r(uid, &entry, start, memory.count, &result) }
                if result == nil { getpwnam_r(name, &entry, start, memory.count, &result) }
                return result == nil ? nil : User(entry)
            }
            guard let found else { return nil }
            self = found
        }

        private init?(_ entry: passwd) {
            var groups = [gid_t](repeating: 0, count: 256)
            var count = Int32(groups.count)
            guard getgrouplist(entry.pw_name, entry.pw_gid, &groups, &count) >= 0 else { return nil }
            name = String(cString: entry.pw_name)
            uid = entry.pw_uid
            self.groups = [entry.pw_gid] + groups.prefix(Int(count)).dropFirst()
        }
    }

    /// Whether this process can switch to another user's credentials. That requires root, and setgroups(2), which a
    /// container or a user namespace may deny even to root.
    public static let canImpersonate: Bool = {
        var current = bramble_file_credentials()
        return geteuid() == 0 && bramble_get_file_credentials(&current) == 0
            && bramble_set_file_credentials(&current) == 0
    }()

    /// Runs `body` with the file credentials of `user`, without CAP_DAC_OVERRIDE and CAP_DAC_READ_SEARCH even for root.
    ///
    /// If switching is not possible (see `canImpersonate`), `body` runs with the thread's own credentials.
    public static func withCredentials<Result>(of user: User, _ body: () -> Result) -> Result {
        var saved = bramble_file_credentials()
        guard canImpersonate, bramble_get_file_credentials(&saved) == 0 else { return body() }
        var credentials = saved
        credentials.user = user.uid
        credentials.group = user.groups.first ?? 0
        credentials.group_count = Int32(user.groups.count)
        withUnsafeMutableBytes(of: &credentials.groups) { buffer in
            user.groups.withUnsafeBytes { buffer.copyMemory(from: $0) }
        }
        bramble_clear_dac_override(&credentials)
        defer { _ = bramble_set_file_credentials(&saved) }
        // A failed switch may have been applied in part.
        if bramble_set_file_credentials(&credentials) != 0 { _ = bramble_set_file_credentials(&saved) }
        return body()
    }
}
