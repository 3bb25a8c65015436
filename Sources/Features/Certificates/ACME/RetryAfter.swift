/// Parses the `Retry-After` header (RFC 9110 §10.2.3): a number of seconds or an HTTP date.
enum RetryAfter {
    private static let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]

    /// The delay in seconds from `now`, which is a Unix time; nil if `text` is invalid.
    static func seconds(_ text: String, now: Int64) -> Int64? {
        if let seconds = Int64(text) { return seconds < 0 ? nil : seconds }
        let words = text.split { $0 == " " || $0 == ":" }
        guard words.count == 8, words[7] == "GMT", let day = Int64(words[1]), let year = Int64(words[3]),
            let month = months.firstIndex(where: { $0 == words[2] }), let hour = Int64(words[4]),
            let minute = Int64(words[5]), let second = Int64(words[6]), (1970...9999).contains(year),
            (1...31).contains(day), (0...23).contains(hour), (0...59).contains(minute), (0...60).contains(second)
        else { return nil }
        // Count years from March, so that the leap day comes last.
        let (monthsSinceMarch, marchYear) = ((Int64(month) + 10) % 12, month < 2 ? year - 1 : year)
        let days =
            365 * marchYear + marchYear / 4 - marchYear / 100 + marchYear / 400 + (153 * monthsSinceMarch + 2) / 5 + day
            - 719_469
        return max(0, days * 86400 + hour * 3600 + minute * 60 + second - now)
    }
}
