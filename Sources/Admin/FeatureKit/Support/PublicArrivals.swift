internal import LinuxPlatform
internal import Synchronization
package import Wire

/// When a request from the Internet was last seen to arrive, over HTTP and over HTTPS.
package final class PublicArrivals: Sendable {
    private let times = Mutex<(plain: Instant?, secure: Instant?)>((nil, nil))

    package init() {}

    package func record(isSecure: Bool) {
        let now = MonotonicClock.now()
        times.withLock { if isSecure { $0.secure = now } else { $0.plain = now } }
    }

    package func hasArrived(isSecure: Bool, after start: Instant) -> Bool {
        times.withLock { isSecure ? $0.secure : $0.plain }.map { $0 > start } ?? false
    }
}
