import JobCoordination
import Testing

/// 2027-01-04, a Monday.
private let monday = 20822

@Suite struct NightlyScheduleTests {
    /// Times are hours since a midnight, and the backup is at 03:00.
    private func isDue(last: Int64?, now: Int64?, age: Int? = nil, uptime: Int = 0) -> Bool {
        func time(_ hours: Int64?) -> Int64? { hours.map { Int64(monday) * 86400 + $0 * 3600 } }
        return NightlySchedule(minuteOfDay: 180).isDue(
            after: .init(localTime: time(last), age: age.map { .seconds($0 * 3600) }), localTime: time(now),
            uptime: .seconds(uptime * 3600))
    }

    @Test func theFirstIsDueAtOnce() {
        #expect(NightlySchedule(minuteOfDay: 180).isDue(after: nil, localTime: nil, uptime: .zero))
    }

    @Test func oneIsDueEachNightAndAfterAMissedNight() {
        #expect(!isDue(last: 3, now: 26, age: 23) && isDue(last: 3, now: 27, age: 24))
        #expect(isDue(last: 2, now: 3, age: 1))
        #expect(!isDue(last: 18, now: 23) && isDue(last: 18, now: 32))
    }

    @Test func daylightSavingTimeNeitherSkipsNorRepeatsOne() {
        #expect(isDue(last: 3, now: 27, age: 23))
        #expect(!isDue(last: 3, now: 2, age: 0) && !isDue(last: 3, now: 3, age: 1))
    }

    @Test func withoutAClockOneIsDueEveryDayAndSoonAfterAStart() {
        #expect(!isDue(last: nil, now: nil, age: 23, uptime: 23) && isDue(last: nil, now: nil, age: 24, uptime: 24))
        #expect(!isDue(last: 3, now: nil) && isDue(last: 3, now: nil, uptime: 1))
        #expect(isDue(last: nil, now: 12))
    }

    @Test func aClockThatJumpsNeitherHurriesNorStopsBackups() {
        for now: Int64 in [9000, -9000] {
            #expect(!isDue(last: 3, now: now, age: 1) && isDue(last: 3, now: now, age: 24))
            #expect(isDue(last: 3, now: now))
        }
    }

    @Test func theBackoffDoublesUpToFourHours() {
        let seconds = [0, 1, 2, 3, 9, .max].map { NightlySchedule.backoff(afterFailures: $0).components.seconds }
        #expect(seconds == [0, 60, 120, 240, 14400, 14400])
    }
}
