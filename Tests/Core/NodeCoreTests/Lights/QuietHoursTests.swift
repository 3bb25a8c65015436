import NodeCore
import Testing
import Wire

@Suite("Lights by night")
struct QuietHoursTests {
    private let start = Instant(nanoseconds: 1_000_000_000)

    private func hours(_ begin: Int, _ end: Int, showsTrouble: Bool = false) throws -> QuietHours {
        var hours = try #require(QuietHours(start: begin * 60, end: end * 60))
        hours.showsFaults = showsTrouble
        return hours
    }

    /// Whether anything is lit within the longest round that a signal has.
    private func isLit(_ controller: LightController) -> Bool {
        var controller = controller
        var now = start
        for _ in 0..<100 {
            let levels = controller.levels(at: now)
            if levels.leds != StatusLEDs(green: false, yellow: false, red: false) || levels.act { return true }
            guard let next = controller.nextDeadline else { return false }
            now = next
        }
        return false
    }

    @Test(
        "a minute is quiet from the first on and until the last, over midnight too",
        arguments: [
            (22, 7, 22 * 60, true), (22, 7, 22 * 60 - 1, false), (22, 7, 0, true), (22, 7, 1439, true),
            (22, 7, 7 * 60 - 1, true), (22, 7, 7 * 60, false), (22, 7, 12 * 60, false),
            (13, 15, 13 * 60, true), (13, 15, 15 * 60, false), (13, 15, 0, false), (0, 1, 0, true), (23, 0, 1439, true),
            (23, 0, 0, false),
        ])
    func contains(begin: Int, end: Int, minute: Int, isQuiet: Bool) throws {
        #expect(try hours(begin, end).contains(minute) == isQuiet)
    }

    @Test("hours that no day has, or that end when they begin, are none", arguments: [(0, 0), (-1, 5), (5, 1440)])
    func impossible(begin: Int, end: Int) { #expect(QuietHours(start: begin, end: end) == nil) }

    @Test(
        "in quiet hours every signal is dark but identify and the button's; or trouble is shown, too",
        arguments: [false, true],
        Signal.allCases)
    func dark(showsTrouble: Bool, signal: Signal) throws {
        var controller = LightController(signal, at: start)
        controller.setQuietHours(to: try hours(22, 7, showsTrouble: showsTrouble), at: start)
        controller.update(minuteOfDay: 60, at: start)
        let hasRed = SignalTable.row(signal).leds.red != .off
        let isResponse = [.identify, .buttonHeld, .buttonRefused, .buttonPressed].contains(signal)
        #expect(isLit(controller) == (isResponse || showsTrouble && hasRed))
        #expect((controller.quietHoursStatus == .dark) == !isLit(controller))
        controller.update(minuteOfDay: 720, at: start)
        #expect(isLit(controller) && controller.quietHoursStatus == .lit)
    }

    @Test("as long as nobody has set the clock, no hour is quiet")
    func unknownTime() throws {
        var controller = LightController(.member, at: start)
        controller.setQuietHours(to: try hours(22, 7), at: start)
        #expect(isLit(controller) && controller.quietHoursStatus == .unknownTime)
        controller.update(minuteOfDay: 60, at: start)
        #expect(controller.quietHoursStatus == .dark)
        controller.update(minuteOfDay: nil, at: start)
        #expect(isLit(controller) && controller.quietHoursStatus == .unknownTime)
    }

    @Test("a change of the hour, of the signal and of the hours themselves shows at once")
    func deadlines() throws {
        var controller = LightController(.member, at: start)
        controller.setQuietHours(to: try hours(22, 7), at: start)
        controller.update(minuteOfDay: 420, at: start)
        #expect(controller.levels(at: start).leds.green && controller.nextDeadline == nil)
        let later = start.advanced(by: .seconds(60))
        controller.update(minuteOfDay: 421, at: later)
        #expect(controller.nextDeadline == nil)
        controller.update(minuteOfDay: 1320, at: later)
        #expect(controller.nextDeadline == later)
        #expect(!controller.levels(at: later).leds.green && controller.nextDeadline == nil)
        controller.show(.identify, at: later)
        #expect(controller.nextDeadline == later && controller.levels(at: later).leds.green)
        controller.show(.member, at: later)
        #expect(!controller.levels(at: later).leds.green)
        controller.setQuietHours(to: nil, at: later)
        #expect(controller.nextDeadline == later && controller.levels(at: later).leds.green)
    }
}
