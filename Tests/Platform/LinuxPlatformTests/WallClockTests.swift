import Glibc
import Testing

@testable import LinuxPlatform

@Suite("The clock that people see")
struct WallClockTests {
    private static let now = WallClock.minValidTime + 1

    @Test(
        "a clock is believed when something keeps it in step, and never before this program was there",
        arguments: [
            (now, 1, nil, true), (now, 0, nil, false), (now, -1, nil, true), (now, 0, true, true),
            (now, -1, true, true),
            (now, 0, false, false), (now, -1, false, false), (now, 1, false, true),
            (WallClock.minValidTime - 1, 1, true, false), (0, 1, nil, false),
        ] as [(Int, Int32, Bool?, Bool)])
    func isSet(time: Int, kernel: Int32, hasTimesyncSet: Bool?, isSet: Bool) throws {
        let run = try TemporaryFolder()
        let timesync = "\(run.path)/timesync"
        if let hasTimesyncSet { try run.make("timesync/\(hasTimesyncSet ? "synchronized" : "other")", "") }
        #expect(WallClock.isSynchronized(time, kernelStatus: kernel, timesyncDirectory: timesync) == isSet)
    }

    // A process of its own: the time zone is the whole process's.
    @Test("an hour is left out where daylight saving time begins, and comes twice where it ends")
    func daylightSaving() async {
        await #expect(processExitsWith: .success) {
            setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1)
            WallClock.loadTimeZone()
            func minutes(_ start: Int, _ seconds: [Int]) -> [Int?] {
                seconds.map { WallClock.minuteOfDay(at: start + $0) }
            }
            // 28 March and 31 October 2027, 01:00 UTC.
            let (spring, autumn) = (1_806_195_600, 1_824_944_400)
            #expect(minutes(spring, [-1, 0, 3599]) == [119, 180, 239])
            #expect(
                WallClock.formattedTime(at: spring - 1) == "01:59 CET"
                    && WallClock.formattedTime(at: spring) == "03:00 CEST")
            #expect(minutes(autumn, [-3601, -3600, -1, 0, 3599, 3600]) == [119, 120, 179, 120, 179, 180])
        }
    }
}
