import ControlAPI
import Logging
import Testing
import Wire

@testable import BrambleDaemon

@Suite("The latest log lines in memory")
struct LogHistoryTests {
    @Test("the oldest lines make room, and a line keeps its ID when the wall clock is set")
    func ring() {
        let history = LogHistory(capacity: 3)
        #expect(history.lines(bootMilliseconds: 0).isEmpty)
        for (index, level) in [Logger.Level.info, .info, .trace, .notice, .critical].enumerated() {
            history.add("line \(index)", level: level, at: Instant(nanoseconds: Int64(index) * 1_000_000))
        }
        let lines = history.lines(bootMilliseconds: 100)
        #expect(lines.map(\.message) == ["line 2", "line 3", "line 4"])
        #expect(lines.map(\.level) == [.debug, .notice, .error])
        #expect(lines.map(\.timeMilliseconds) == [102, 103, 104])
        #expect(history.lines(bootMilliseconds: 1_000_000).map(\.id) == lines.map(\.id))
    }
}
