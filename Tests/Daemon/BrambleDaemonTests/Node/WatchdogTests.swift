import LinuxPlatform
import Testing
import Wire

@testable import BrambleDaemon

@Suite("The service manager's watchdog")
struct WatchdogTests {
    private func result(isFullTurn: Bool) -> SelfCheckResult {
        SelfCheckResult(reasons: [], release: 1, provesLiveness: isFullTurn)
    }

    private func at(_ seconds: Double) -> Instant { Instant.zero.advanced(by: .milliseconds(Int64(seconds * 1000))) }

    /// A daemon that is watched every ten seconds, and turned fully each second until the tenth.
    private func hanging() -> Watchdog {
        var watchdog = Watchdog(interval: .seconds(10), at: at(0))
        for second in 1...10 {
            watchdog.record(result(isFullTurn: true), at: at(Double(second)))
            let told = watchdog.feed(with: result(isFullTurn: true), at: at(Double(second)))
            #expect(told == (second == 1 ? [.ready] : second % 5 == 0 ? [.watchdog] : []))
        }
        return watchdog
    }

    @Test("a notification that was withheld is made up for as soon as there is a full turn again")
    func recovery() {
        var watchdog = hanging()
        var told: [Int] = []
        for second in 11...25 {
            watchdog.record(result(isFullTurn: second >= 21), at: at(Double(second)))
            if watchdog.feed(with: result(isFullTurn: second >= 21), at: at(Double(second))) == [.watchdog] {
                told.append(second)
            }
        }
        // That of 15 rests on the turn at 10; from 20 on there is none to tell of, until 21.
        #expect(told == [15, 21])
        #expect(watchdog.nextDeadline == at(26))
    }

    @Test("without a full turn nothing is told, and nobody is woken for it in vain")
    func hung() {
        var watchdog = hanging()
        for second in 11...60 {
            watchdog.record(result(isFullTurn: false), at: at(Double(second)))
            let told = watchdog.feed(with: result(isFullTurn: false), at: at(Double(second)))
            #expect(told == (second == 15 ? [.watchdog] : []))
        }
        #expect(watchdog.nextDeadline == nil)
    }
}
