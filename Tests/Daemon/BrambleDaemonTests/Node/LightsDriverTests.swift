import Glibc
import LinuxPlatform
import Logging
import NodeCore
import Synchronization
import Testing
import Wire

@testable import BrambleDaemon

@Suite("The lights", .timeLimit(.minutes(10)))
struct LightsDriverTests {
    /// Lamps whose wire breaks.
    private struct Broken: LightOutput {
        func set(green: Bool, yellow: Bool, red: Bool, act: Bool) throws(SystemError) {
            throw SystemError(operation: "set the GPIO line", code: 5)
        }
    }

    /// A lamp that remembers, and hangs while it is told to.
    private final class Lamp: LightOutput, Sendable {
        let shown = Mutex<[Bool]>([])
        let isHanging = Mutex(false)

        func set(green: Bool, yellow: Bool, red: Bool, act: Bool) {
            shown.withLock { $0.append(green) }
            while isHanging.withLock({ $0 }) { usleep(1000) }
        }
    }

    private static let quietLog = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

    /// Waits for what another thread does; the limit of the suite ends it.
    private func wait(until isSo: () -> Bool) { while !isSo() { usleep(1000) } }

    /// Levels of which green is lit, or none is.
    private func levels(green: Bool) -> LightController.Levels {
        var controller = LightController(.member, at: .zero)
        return green ? controller.levels(at: .zero) : .dark
    }

    @Test("lights that fail are told of, and are not said to be dark by schedule")
    func failing() throws {
        let daemonState = DaemonState()
        let quiet = try #require(QuietHours(start: 0, end: 1439))
        var lights = LightsDriver(quiet: quiet, daemonState: daemonState, logger: Self.quietLog) {
            LightOutputs([.init("gpio") { Broken() }], at: MonotonicClock.now())
        }
        wait { lights.isAvailable }
        lights.update(at: MonotonicClock.now())
        wait { daemonState.snapshot.lightsProblem != nil }
        #expect(!lights.isAvailable && lights.nextDeadline == nil)
        let contents = daemonState.snapshot
        #expect(contents.lightOutputNames == "gpio" && contents.lightsProblem?.contains("set the GPIO line") == true)
        // In these hours, or while nobody knows the hour, another one would have been told.
        #expect(contents.quietHours.status == .lit && contents.quietHours.hours == nil)
    }

    @Test("other outputs take over the signal, and the old ones go dark")
    func replacedOutputs() throws {
        let (old, new) = (Lamp(), Lamp())
        let daemonState = DaemonState()
        let writer = try LightsWriter(daemonState: daemonState, logger: Self.quietLog) {
            LightOutputs([.init("gpio") { old }], at: MonotonicClock.now())
        }
        writer.show(levels(green: true))
        wait { old.shown.withLock { $0 == [true] } }
        writer.replaceOutputs { LightOutputs([.init("act") { new }], at: MonotonicClock.now()) }
        wait { new.shown.withLock { $0 == [true] } }
        #expect(old.shown.withLock { $0 } == [true, false] && daemonState.snapshot.lightOutputNames == "act")
        writer.stop()
    }

    @Test("while a light hangs nobody waits for it, people are told, and only what is wanted last is shown then")
    func hanging() throws {
        let (daemonState, lamp) = (DaemonState(), Lamp())
        let writer = try LightsWriter(daemonState: daemonState, logger: Self.quietLog) {
            LightOutputs([.init("gpio") { lamp }], at: MonotonicClock.now())
        }
        wait { writer.isAvailable }
        lamp.isHanging.withLock { $0 = true }
        writer.show(levels(green: true))
        wait { lamp.shown.withLock { $0 == [true] } }
        for number in 0..<1000 { writer.show(levels(green: number % 2 == 0)) }
        #expect(lamp.shown.withLock { $0 } == [true])
        writer.reportIfStalled(at: MonotonicClock.now())
        #expect(daemonState.snapshot.lightsProblem == nil, "it may just be slow")
        writer.reportIfStalled(at: MonotonicClock.now().advanced(by: LightsWriter.timeout))
        #expect(daemonState.snapshot.lightsProblem?.contains("they don't react") == true)
        lamp.isHanging.withLock { $0 = false }
        wait { lamp.shown.withLock { $0.count == 2 } }
        #expect(lamp.shown.withLock { $0 } == [true, false])
        wait { daemonState.snapshot.lightsProblem == nil }
        writer.stop()
        #expect(lamp.shown.withLock { $0 } == [true, false, false])
    }

    @Test("the end does not wait for a light that hangs for ever")
    func hangingAtTheEnd() throws {
        let lamp = Lamp()
        let writer = try LightsWriter(daemonState: DaemonState(), logger: Self.quietLog) {
            LightOutputs([.init("gpio") { lamp }], at: MonotonicClock.now())
        }
        lamp.isHanging.withLock { $0 = true }
        defer { lamp.isHanging.withLock { $0 = false } }
        writer.show(levels(green: true))
        wait { lamp.shown.withLock { $0 == [true] } }
        writer.stop()
        #expect(lamp.shown.withLock { $0 } == [true])
    }

    @Test("a light that appears after the start is taken, and shows what the others show")
    func late() throws {
        let (daemonState, first, second, isThere) = (DaemonState(), Lamp(), Lamp(), Flag())
        let writer = try LightsWriter(daemonState: daemonState, logger: Self.quietLog) {
            let late = LightOutputs.Slot("act") { () throws(SystemError) in
                guard isThere.isSet else { throw SystemError(operation: "find the light", code: 2) }
                return second
            }
            return LightOutputs([.init("gpio") { first }, late], at: MonotonicClock.now())
        }
        wait { writer.isAvailable }
        #expect(daemonState.snapshot.lightOutputNames == "gpio")
        writer.show(levels(green: true))
        wait { first.shown.withLock { $0 == [true] } }
        isThere.isSet = true
        wait { second.shown.withLock { $0 == [true] } }
        #expect(daemonState.snapshot.lightOutputNames == "gpio, act")
        writer.stop()
        #expect([first, second].allSatisfy { lamp in lamp.shown.withLock { $0.last == false } })
    }

    private final class Flag: Sendable {
        private let value = Mutex(false)
        var isSet: Bool {
            get { value.withLock { $0 } }
            set { value.withLock { $0 = newValue } }
        }
    }

    @Test("a light that never appears is looked for ever less often")
    func missing() {
        let began = MonotonicClock.now()
        var looks = 0
        var outputs = LightOutputs(
            [
                .init("gpio") { () throws(SystemError) in
                    looks += 1
                    throw SystemError(operation: "take the GPIO line", code: 13)
                }
            ], at: began)
        #expect(
            outputs.problem?.contains("take the GPIO line") == true && outputs.outputNames == "gpio"
                && !outputs.isAvailable)
        for second in 0...3600 { _ = outputs.openMissing(at: began.advanced(by: .seconds(second))) }
        #expect(looks == 13)
    }
}
