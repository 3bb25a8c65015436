internal import CSystemd
internal import Glibc
internal import Wire

/// Notifies the service manager that started this process, through libsystemd. Does nothing without one.
public enum Systemd {
    /// A message for the service manager (sd_notify(3)).
    public enum Notification: Hashable, Sendable {
        /// Start-up, or a reload, is complete.
        case ready
        /// A one-line status that `systemctl status` shows.
        case status(String)
        /// A watchdog keep-alive ping, which must be repeated within `watchdogInterval()`.
        case watchdog
        /// Changes the watchdog timeout. Send it only if the watchdog is enabled for this process.
        case watchdogInterval(Duration)
        /// The configuration is being reloaded. Send `ready` when done.
        case reloading
        /// The service is shutting down.
        case stopping
        /// Extends both the stop timeout and the watchdog timeout to this duration from now.
        case extendTimeout(Duration)
    }

    /// Sends the notifications in one message. Returns nil on success or without a service manager, otherwise the
    /// error.
    @discardableResult
    public static func notify(_ notifications: Notification...) -> SystemError? {
        let result = sd_notify(0, notifications.map(encode).joined(separator: "\n"))
        return result < 0 ? SystemError(operation: "notify the service manager", code: -result) : nil
    }

    /// Whether a service manager accepts notifications from this process (NOTIFY_SOCKET is set).
    public static var hasNotifySocket: Bool { getenv("NOTIFY_SOCKET") != nil }

    /// Whether the service manager can keep file descriptors for this service (FDSTORE is set; systemd 254 and later).
    public static var hasDescriptorStore: Bool { getenv("FDSTORE") != nil }

    /// Has the service manager keep duplicates of these descriptors instead of the earlier ones, also after this process
    /// has exited. Returns nil on success, otherwise the error.
    public static func replaceStoredDescriptors(with descriptors: [Int32]) -> SystemError? {
        closeInheritedDescriptors
        var result = sd_notify(0, "FDSTOREREMOVE=1\nFDNAME=stored")
        if result >= 0, !descriptors.isEmpty {
            // Without FDPOLL=0, systemd drops a socket that neither listens nor is connected.
            result = sd_pid_notify_with_fds(
                0, 0, "FDSTORE=1\nFDNAME=stored\nFDPOLL=0", descriptors, UInt32(descriptors.count))
        }
        return result < 0 ? SystemError(operation: "store descriptors in the service manager", code: -result) : nil
    }

    /// Closes, once, the duplicates of the stored descriptors that this process was started with.
    private static let closeInheritedDescriptors: Void = {
        for index in 0..<max(0, sd_listen_fds(0)) { close(SD_LISTEN_FDS_START + index) }
    }()

    /// The watchdog timeout; nil if the watchdog is not enabled for this process. Ping at half this interval.
    public static func watchdogInterval() -> Duration? {
        var microseconds: UInt64 = 0
        return sd_watchdog_enabled(0, &microseconds) > 0 ? .microseconds(Int64(clamping: microseconds)) : nil
    }

    /// Formats a notification as assignments. Newlines are removed from a status, so that it cannot inject another
    /// field.
    static func encode(_ notification: Notification) -> String {
        switch notification {
        case .ready: "READY=1"
        case .status(let text): "STATUS=" + text.split(whereSeparator: \.isNewline).joined(separator: " ")
        case .watchdog: "WATCHDOG=1"
        // Type=notify-reload uses this timestamp to match the notification to its request (systemd 253 and later).
        case .reloading: "RELOADING=1\nMONOTONIC_USEC=\(MonotonicClock.now().nanoseconds / 1000)"
        case .stopping: "STOPPING=1"
        case .watchdogInterval(let duration): "WATCHDOG_USEC=\(microseconds(duration))"
        case .extendTimeout(let duration):
            "EXTEND_TIMEOUT_USEC=\(microseconds(duration))\nWATCHDOG_USEC=\(microseconds(duration))"
        }
    }

    /// Returns at least 1, because 0 has a special meaning to systemd.
    private static func microseconds(_ duration: Duration) -> Int64 { max(1, duration.wholeNanoseconds / 1000) }
}
