internal import CLinux
internal import Glibc

/// The rights over files of the calling thread.
public enum FileRights {
    /// A user of this machine, with the groups that are the user's.
    public struct User: Hashable, Sendable {
        /// The name.
        public let name: String
        /// The number.
        public let number: UInt32
        fileprivate let groups: [gid_t]

        /// The user with this name or number; nil if there is none.
        public init?(_ name: String) {
            // getpwnam(3) would answer with memory that all threads share.
            let found = withUnsafeTemporaryAllocation(of: CChar.self, capacity: 1 << 16) { memory -> User? in
                guard let start = memory.baseAddress else { return nil }
                var entry = passwd()
                var answer: UnsafeMutablePointer<passwd>?
                if let number = uid_t(name) { getpwuid_r(number, &entry, start, memory.count, &answer) }
                if answer == nil { getpwnam_r(name, &entry, start, memory.count, &answer) }
                return answer == nil ? nil : User(entry)
            }
            guard let found else { return nil }
            self = found
        }

        private init?(_ entry: passwd) {
            var groups = [gid_t](repeating: 0, count: 256)
            var count = Int32(groups.count)
            guard getgrouplist(entry.pw_name, entry.pw_gid, &groups, &count) >= 0 else { return nil }
            name = String(cString: entry.pw_name)
            number = entry.pw_uid
            self.groups = [entry.pw_gid] + groups.prefix(Int(count)).dropFirst()
        }
    }

    /// Whether the calling thread may take another's.
    public static var canChange: Bool { geteuid() == 0 }

    /// Does something with this user's rights over files; root's, and anyone's, without the capabilities that pass over
    /// permissions. Where that cannot be had (see `canChange`), with those that the thread has.
    public static func borrowed<Result>(from user: User, _ work: () -> Result) -> Result {
        var own = bramble_file_rights()
        guard canChange, bramble_get_file_rights(&own) == 0 else { return work() }
        var theirs = own
        theirs.user = user.number
        theirs.group = user.groups.first ?? 0
        theirs.group_count = Int32(user.groups.count)
        withUnsafeMutableBytes(of: &theirs.groups) { places in
            user.groups.withUnsafeBytes { places.copyMemory(from: $0) }
        }
        bramble_without_override(&theirs)
        defer { _ = bramble_set_file_rights(&own) }
        _ = bramble_set_file_rights(&theirs)
        return work()
    }
}
