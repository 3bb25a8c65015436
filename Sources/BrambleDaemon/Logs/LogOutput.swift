internal import Glibc

/// What all logs do in the same way.
enum LogOutput {
    /// A time (seconds since 1970) as clocks show it here, in a format of strftime(3).
    static func timestamp(of time: time_t, _ format: String) -> String? {
        var (time, parts) = (time, tm())
        var text = [CChar](repeating: 0, count: 64)
        guard localtime_r(&time, &parts) != nil else { return nil }
        // The names of months are English in the C locale, which a daemon has.
        let count = strftime(&text, text.count, format, &parts)
        return String(decoding: text.prefix(count).map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    /// Writes all of it, for as long as that takes. If that isn't possible, `errno` says why.
    static func write(_ text: String, to descriptor: Int32) -> Bool {
        var remaining = Array(text.utf8)[...]
        while !remaining.isEmpty {
            let count = remaining.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            if count >= 0 {
                remaining = remaining.dropFirst(count)
            } else if errno == EAGAIN {
                // Another program has made the terminal or the pipe that it shares with us non-blocking.
                var writable = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
                _ = poll(&writable, 1, -1)
            } else if errno != EINTR {
                return false
            }
        }
        return true
    }
}
