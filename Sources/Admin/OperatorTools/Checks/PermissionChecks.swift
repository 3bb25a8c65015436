internal import ControlAPI
internal import Glibc
internal import LinuxPlatform

/// Checks the capabilities and resource limits of this process.
enum PermissionChecks {
    /// A capability and its bit number (linux/capability.h).
    enum Capability: UInt64 {
        case netAdmin = 12
        case sysNice = 23
    }

    /// The effective capabilities in the text of /proc/self/status; nil if the line is missing.
    static func effectiveCapabilities(in status: String) -> UInt64? {
        let line = status.split(separator: "\n").first { $0.hasPrefix("CapEff:") }
        return line.flatMap { UInt64($0.dropFirst(7).drop { $0 == " " || $0 == "\t" }, radix: 16) }
    }

    /// Checks the permission to add and remove IP addresses.
    static func checkNetAdmin(capabilities: UInt64?, isDaemonRunning: Bool) -> Finding {
        if hasCapability(.netAdmin, in: capabilities) { return .good("addresses", "this user can add and remove them") }
        return missingCapabilityFinding(
            "addresses", "this user isn't allowed to add addresses (CAP_NET_ADMIN)", isDaemonRunning: isDaemonRunning,
            unaffected: "the node is a member and serves the site, but can't become leader", capability: "CAP_NET_ADMIN"
        )
    }

    /// Checks the permission to announce addresses. `errorNumber` is the result of opening a packet socket, 0 for
    /// success.
    static func checkPacketSocket(errorNumber: Int32, isDaemonRunning: Bool) -> Finding {
        if errorNumber == 0 { return .good("announcements", "this user can send them") }
        guard errorNumber == EPERM || errorNumber == EACCES else {
            return .problem(
                "announcements", "packet sockets don't work: \(SystemError(operation: "", code: errorNumber).reason)",
                unaffected: slowTakeoverText,
                advice:
                    "Check that the kernel has them (CONFIG_PACKET), and that RestrictAddressFamilies in the service's "
                    + "unit includes AF_PACKET.")
        }
        return missingCapabilityFinding(
            "announcements", "this user isn't allowed to open packet sockets (CAP_NET_RAW)",
            isDaemonRunning: isDaemonRunning,
            unaffected: slowTakeoverText, capability: "CAP_NET_RAW")
    }

    private static let slowTakeoverText = "the node is a member and serves the site, but takes over slowly"

    /// Checks that real-time scheduling is allowed, by CAP_SYS_NICE or RLIMIT_RTPRIO.
    static func checkRealTime(capabilities: UInt64?, priorityLimit: UInt64) -> Finding {
        if hasCapability(.sysNice, in: capabilities) || priorityLimit > 0 {
            return .good("real time", "the node thread can run at real-time priority")
        }
        return .warning(
            "real time", "the node thread can't get real-time priority",
            unaffected: "everything, while the machine isn't busy",
            advice:
                "Use sudo, or give the service CAP_SYS_NICE or LimitRTPRIO=20. Or set [floating] interval to 100ms or "
                + "more, so that the other nodes don't take a busy moment for a failure.")
    }

    /// Returns the finding for a capability that this process lacks.
    ///
    /// The finding is only a warning if the daemon is running, because the daemon has its own capabilities.
    private static func missingCapabilityFinding(
        _ subject: String, _ message: String, isDaemonRunning: Bool, unaffected: String, capability: String
    ) -> Finding {
        if isDaemonRunning {
            return .warning(
                subject, message, unaffected: "the running daemon: it has its own permissions",
                advice: "Run `sudo bramble check` to check with the service's permissions.")
        }
        return .problem(
            subject, message, unaffected: unaffected,
            advice: "Use sudo, or give the service \(capability) (AmbientCapabilities= in its unit).")
    }

    private static func hasCapability(_ capability: Capability, in capabilities: UInt64?) -> Bool {
        (capabilities ?? 0) >> capability.rawValue & 1 == 1
    }

    /// Opens and closes a packet socket. Returns 0 or the error number.
    static func tryPacketSocket() -> Int32 {
        let descriptor = socket(AF_PACKET, Int32(SOCK_RAW.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return errno }
        close(descriptor)
        return 0
    }

    /// The highest real-time priority allowed without a capability (RLIMIT_RTPRIO).
    static func priorityLimit() -> UInt64 {
        var limit = rlimit()
        return getrlimit(.init(__RLIMIT_RTPRIO.rawValue), &limit) == 0
            ? UInt64(limit.rlim_cur) : 0
    }
}
