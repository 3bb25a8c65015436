internal import Glibc

/// Helpers shared by the daemon log and the access log.
enum LogOutput {
    /// Formats a Unix time as local time, using a strftime(3) format.
    static func timestamp(of time: time_t, _ format: String) -> String? {
        var (time, parts) = (time, tm())
        var text = [CChar](repeating: 0, count: 64)
        guard localtime_r(&time, &parts) != nil else { return nil }
        // Month names are English, because the daemon runs in the C locale.
        let count = strftime(&text, text.count, format, &parts)
        return String(decoding: text.prefix(count).map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    /// Writes the whole text, blocking as long as necessary. On failure, returns false with `errno` set.
    static func write(_ text: String, to descriptor: Int32) -> Bool {
        var remaining = Array(text.utf8)[...]
        while !remaining.isEmpty {
            let count = remaining.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            if count >= 0 {
                remaining = remaining.dropFirst(count)
            } else if errno == EAGAIN {
                // Another process that shares the terminal or pipe has made it non-blocking.
                var writable = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
                _ = poll(&writable, 1, -1)
            } else if errno != EINTR {
                return false
            }
        }
        return true
    }
}
