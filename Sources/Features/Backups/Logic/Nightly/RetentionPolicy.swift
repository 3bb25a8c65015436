/// Decides which nightly backups are deleted after a good one.
///
/// It counts backups, and never compares a date with the current time. So neither a clock that jumps nor a long pause
/// deletes more than usual.
public struct RetentionPolicy: Hashable, Sendable {
    private let daily: Int
    private let weekly: Int

    /// Creates a policy. At least one daily backup is kept.
    public init(daily: Int, weekly: Int) { (self.daily, self.weekly) = (max(1, daily), max(0, weekly)) }

    /// Returns the backups to delete, oldest first. Only earlier ones of the series of `latest` are candidates.
    ///
    /// These stay:
    /// - the latest `daily` backups,
    /// - the first one of each of the latest `daily` days and `weekly` weeks that have one, so that a backup made after
    ///   an accident doesn't replace the one from the night before,
    /// - those that are `pinned`, because later ones lack some state. For one that is on another stick, the one before.
    ///
    /// Without dates, every seventh number counts as a week.
    public func expired(among names: [NightlyName], after latest: NightlyName, pinned: [NightlyName] = [])
        -> [NightlyName]
    {
        let earlier = Set(names).filter { $0.series == latest.series && $0.number < latest.number }
        let all = earlier.sorted { ($0.number, $0.description) < ($1.number, $1.description) } + [latest]
        var kept = Set(all.suffix(daily))
        kept.formUnion(Self.firsts(of: all) { $0.day }.suffix(daily))
        // 1 January 1970 was a Thursday, and weeks start on Monday.
        let weeks = Self.firsts(of: all) { $0.day.map { ($0 + 3) / 7 } }
        kept.formUnion(weeks.suffix(weekly))
        // Undated backups must not displace dated ones, and must expire once the clock works again.
        let start = weeks.count >= weekly ? weeks.suffix(weekly).first?.number ?? 0 : 0
        let undated = Self.firsts(of: all) { $0.day == nil ? $0.number / 7 : nil }
        kept.formUnion(undated.filter { $0.number > start }.suffix(weekly))
        for pin in pinned where pin.series == latest.series {
            kept.formUnion(all.contains(pin) ? [pin] : all.filter { $0.number <= pin.number }.suffix(1))
        }
        return all.filter { !kept.contains($0) }
    }

    /// The first backup of each period, in their order.
    private static func firsts(of names: [NightlyName], period: (NightlyName) -> Int?) -> [NightlyName] {
        var seen = Set<Int>()
        return names.filter { name in period(name).map { seen.insert($0).inserted } ?? false }
    }
}
