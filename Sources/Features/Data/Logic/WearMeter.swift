/// Tells steady heavy writing from a burst, such as a first copy.
struct WearMeter: Equatable, Sendable {
    /// The card's count of written bytes at each of the last full hours.
    private var counts: [UInt64] = []

    static let interval = Duration.seconds(3600)
    /// The most that an ordinary card should get.
    static let maxBytesPerDay: UInt64 = 10_000_000_000

    mutating func add(count: UInt64) { counts = (counts.last ?? 0 <= count ? counts.suffix(24) : []) + [count] }

    /// The bytes per day at the median hour's rate; nil if that is harmless, or fewer than 6 hours are known.
    var excess: UInt64? {
        let hours = zip(counts, counts.dropFirst()).map { $1 - $0 }.sorted()
        guard hours.count >= 6, case let daily = hours[(hours.count - 1) / 2] &* 24, daily > Self.maxBytesPerDay else {
            return nil
        }
        return daily
    }
}
