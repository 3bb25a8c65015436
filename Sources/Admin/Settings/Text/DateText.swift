internal import Glibc

/// Formats dates for people.
public enum DateText {
    /// Formats Unix time in seconds as `2026-12-20 18:30`, in this machine's time zone.
    public static func format(_ seconds: UInt64) -> String {
        var time = time_t(clamping: seconds)
        var parts = tm()
        var text = [CChar](repeating: 0, count: 32)
        guard localtime_r(&time, &parts) != nil else { return "-" }
        let count = strftime(&text, text.count, "%Y-%m-%d %H:%M", &parts)
        return String(decoding: text.prefix(count).map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }
}
