import Backups
import Testing

/// 2027-01-04, a Monday.
private let monday = 20822

private func name(_ number: Int, day: Int?, series: String = "0a1b2c3d") -> NightlyName {
    NightlyName(series: series, number: number, day: day, tag: 0x9F)
}

@Suite struct NightlyNameTests {
    @Test(arguments: [(0, "1970-01-01"), (monday, "2027-01-04"), (21243, "2028-02-29"), (47541, "2100-03-01")])
    func aNameHasItsDate(day: Int, date: String) {
        #expect(name(12, day: day).description == "bramble-0a1b2c3d-000012-\(date)-009f.tar.age")
        #expect(NightlyName(name(12, day: day).description) == name(12, day: day))
    }

    @Test func aNameWithoutADateSaysSo() {
        #expect(NightlyName("bramble-0a1b2c3d-1234567-undated-009f.tar.age") == name(1_234_567, day: nil))
    }

    @Test(arguments: [
        "", "bramble-2027-01-04.tar.age", "bramble-0a1b2c3d-000012-2027-01-04-009f.tar.age.partial",
        "bramble-0a1b2c3d-000012-2027-02-30-009f.tar.age", "bramble-0a1b2c3d-12-2027-01-04-009f.tar.age",
        "bramble-0a1b2c3d-000012-2027-01-04-009f-keep.tar.age", "copy-0a1b2c3d-000012-2027-01-04-009f.tar.age",
    ])
    func otherFilesAreNoNightlyBackups(text: String) { #expect(NightlyName(text) == nil) }
}

@Suite struct RetentionPolicyTests {
    /// Makes a backup on each of the days, prunes after each, and returns the numbers that are left.
    private func kept(_ days: [Int?], daily: Int = 3, weekly: Int = 2) -> [Int] {
        var files: [NightlyName] = []
        for (index, day) in days.enumerated() {
            let latest = name(index + 1, day: day.map { monday + $0 })
            let expired = RetentionPolicy(daily: daily, weekly: weekly).expired(among: files, after: latest)
            files = files.filter { !expired.contains($0) } + [latest]
        }
        return files.map(\.number)
    }

    private func nights(_ days: Range<Int>) -> [Int?] { days.map { $0 } }

    @Test func theLatestDaysAndTheFirstOfEachWeekStay() {
        #expect(kept(nights(0..<27)) == [15, 22, 25, 26, 27])
        #expect(kept(nights(0..<27), daily: 1, weekly: 0) == [27])
    }

    @Test func manyBackupsOnOneDayDoNotReplaceThoseOfTheNights() {
        #expect(kept([0, 1, 2, 2, 2, 2, 2, 2, 2]) == [1, 2, 3, 7, 8, 9])
    }

    @Test(arguments: [10_000, -10_000])
    func aClockThatJumpsCostsAtMostOneDayAndOneWeek(to day: Int) {
        #expect(kept(nights(0..<27) + [day]) == [22, 26, 27, 28])
    }

    @Test func aWrongDateInTheFutureExpires() {
        #expect(kept([10_000] + nights(1..<27)) == [15, 22, 25, 26, 27])
    }

    @Test func withoutAClockEverySeventhStaysUntilThereAreDatesAgain() {
        let undated = [Int?](repeating: nil, count: 26)
        #expect(kept(undated) == [14, 21, 24, 25, 26])
        #expect(kept([0, 1] + undated) == [1, 2, 21, 26, 27, 28])
        #expect(kept(undated + nights(0..<13)) == [27, 34, 37, 38, 39])
    }

    @Test func otherClustersLaterBackupsAndTheLastCompleteOneAreLeftAlone() {
        let files = (1...5).map { name($0, day: monday + $0) } + [name(1, day: monday, series: "ffffffff")]
        let expired = RetentionPolicy(daily: 1, weekly: 0).expired(
            among: files, after: files[3], pinned: [files[1]])
        #expect(expired == [files[0], files[2]])
    }
}
