import ClusterState
import ControlAPI
import LinuxPlatform
import NodeCore
import Testing
import Wire

@testable import Telemetry

@Suite("Hardware problems")
struct HardwareMonitorTests {
    /// A monitor that reads its sensors once a second.
    private struct Machine {
        var monitor = HardwareMonitor()
        var board = BoardReading()
        var disk: DiskReading?
        var isDiskReadable = true
        var time = 0

        @discardableResult
        mutating func run(for seconds: Int) -> [HardwareProblem] {
            for _ in 0..<seconds {
                time += 1
                monitor.update(board, disk: disk, isDiskReadable: isDiskReadable, at: second(time))
            }
            return monitor.problems.all
        }
    }

    @Test("missing sensors are unknown, and no problem")
    func unknown() {
        var machine = Machine()
        #expect(machine.run(for: 100).isEmpty)
        #expect(machine.monitor.state == HardwareState() && machine.monitor.state.undervoltage == .unknown)
    }

    @Test("heat has to last, and ends only well below the limit")
    func heat() {
        var machine = Machine()
        machine.board.isSystemOnChip = true
        for (degrees, seconds, expected) in [
            (82, 5, false), (70, 1, false), (82, 9, false), (82, 3, true), (77, 600, true), (70, 100, true),
            (70, 30, false), (79, 600, false),
        ] {
            machine.board.millidegrees = degrees * 1000
            #expect(machine.run(for: seconds) == (expected ? [.heat] : []), "\(degrees) °C for \(seconds) s")
        }
    }

    @Test("a PC's temperature is shown, but not judged")
    func pc() {
        var machine = Machine()
        machine.board.millidegrees = 95_500
        #expect(machine.run(for: 100).isEmpty && machine.monitor.state.temperatureCelsius == 95.5)
    }

    @Test("one voltage alarm is a problem for ten minutes, and is remembered")
    func undervoltage() {
        var machine = Machine()
        machine.board.hasVoltageAlarm = false
        #expect(machine.run(for: 1).isEmpty && machine.monitor.state.undervoltage == .never)
        machine.board.hasVoltageAlarm = true
        #expect(machine.run(for: 1) == [.undervoltage])
        machine.board.hasVoltageAlarm = false
        #expect(machine.run(for: 30) == [.undervoltage] && machine.monitor.state.undervoltage == .now)
        #expect(machine.run(for: 560) == [.undervoltage] && machine.monitor.state.undervoltage == .earlier)
        #expect(machine.run(for: 20).isEmpty && machine.monitor.state.undervoltage == .earlier)
        #expect(machine.monitor.state.throttling == .unknown)
    }

    @Test(
        "the firmware's flags tell the present from the past",
        arguments: [
            (0, .never, .never), (0x5_0005, .now, .now), (0x1_0000, .earlier, .never), (0x2_0000, .never, .earlier),
            (0x8, .never, .now),
        ] as [(UInt32, NodeVitals.Condition, NodeVitals.Condition)])
    func firmware(_ flags: UInt32, _ undervoltage: NodeVitals.Condition, _ throttling: NodeVitals.Condition) {
        var machine = Machine()
        machine.board.firmwareFlags = flags
        #expect(machine.run(for: 1) == (undervoltage == .now ? [.undervoltage] : []))
        #expect(machine.monitor.state.undervoltage == undervoltage && machine.monitor.state.throttling == throttling)
    }

    @Test(
        "a disk is full only if both its free space and its free share are small",
        arguments: [(500_000, 1000, false), (40, 30, false), (30_000, 150, true), (40, 1, true)]
            as [(UInt64, UInt64, Bool)])
    func full(_ megabytes: UInt64, _ free: UInt64, _ isFull: Bool) {
        var machine = Machine(disk: DiskReading(totalBytes: megabytes * 1_000_000, freeBytes: free * 1_000_000))
        #expect(machine.run(for: 20).isEmpty)
        #expect(machine.run(for: 20) == (isFull ? [.cardFull] : []))
    }

    @Test("old errors count on a card, but on another disk only new ones do", arguments: [true, false])
    func errors(_ isCard: Bool) {
        var machine = Machine(disk: DiskReading(totalBytes: 100, freeBytes: 100, errorCount: 3, isCard: isCard))
        #expect(machine.run(for: 1) == (isCard ? [.cardFailing] : []))
        machine.disk?.errorCount = 4
        #expect(machine.run(for: 1) == [.cardFailing])
    }

    @Test("a card that can't be read for a minute is failing")
    func unreadable() {
        var machine = Machine(isDiskReadable: false)
        #expect(machine.run(for: 50).isEmpty)
        #expect(machine.run(for: 20) == [.cardFailing])
    }

    @Test("a restart doesn't end a problem")
    func restart() {
        var machine = Machine(monitor: HardwareMonitor(continuing: [.heat]))
        (machine.board.isSystemOnChip, machine.board.millidegrees) = (true, 78_000)
        #expect(machine.run(for: 300) == [.heat])
    }

    @Test("the record keeps its bits, and ignores those of newer versions")
    func record() throws {
        var writer = ByteWriter()
        HardwareProblems([.cardFailing, .undervoltage]).write(to: &writer)
        #expect(writer.bytes == [0, 9])
        var reader = ByteReader([0x80, 6, 1])
        #expect(try HardwareProblems(from: &reader).all == [.heat, .cardFull])
    }

    @Test("every signal reaches a peer, with the patterns that the lights show", arguments: Signal.allCases)
    func signals(_ signal: Signal) throws {
        var machine = Machine(disk: DiskReading(totalBytes: 9, freeBytes: 8, errorCount: 0))
        machine.board.millidegrees = -4500
        machine.run(for: 1)
        let sample = VitalsSample(
            signal: signal, isDark: true, version: "1.2", uptimeSeconds: 7, hardware: machine.monitor.state, memory: nil
        )
        #expect(try TelemetryMessage(decoding: TelemetryMessage.vitals(sample).bytes + [1]) == .vitals(sample))
        let (lights, row) = (LightsReport(signal, isDark: false), SignalTable.row(signal))
        for (times, pattern) in zip(
            [lights.green, lights.yellow, lights.red, lights.act],
            [row.leds.green, row.leds.yellow, row.leds.red, row.act])
        {
            let levels = times.enumerated().flatMap { Array(repeating: $0.offset % 2 == 0, count: $0.element / 25) }
            #expect(levels == levels.indices.map { pattern.isOn(at: .milliseconds($0 * 25)) } && times.count % 2 == 0)
        }
    }
}
