internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Synchronization
internal import Wire

/// Reads the sensors, and publishes the hardware's state and problems. It runs on the self-check's two threads.
final class HardwareService: Sendable {
    private struct State {
        /// Nil until the node has loaded its records.
        var monitor: HardwareMonitor?
        var sensors: (board: BoardSensors, foundAt: Instant)?
    }

    /// How often to look for sensors again. Their drivers may be loaded after the daemon has started.
    private static let searchInterval = Duration.seconds(60)

    private let diskSensor: DiskSensor
    private let disk = Mutex<DiskReading?>(nil)
    private let state = Mutex(State())
    /// A copy for other threads, which must not wait while the sensors are read.
    private let published = Mutex((state: HardwareState(), problems: HardwareProblems()))
    private let context: any FeatureContext

    init(_ context: any FeatureContext) {
        (diskSensor, self.context) = (DiskSensor(directory: context.data.dataPath), context)
    }

    /// The sensors' latest readings.
    var latest: HardwareState { published.withLock { $0.state } }

    /// Reads the disk's state. A failing card may block the caller.
    func readDisk() {
        let reading = diskSensor.read()
        disk.withLock { $0 = reading }
    }

    /// Reads the other sensors and publishes all changes. Call it about once a second, because the kernel resets the
    /// voltage alarm after two.
    func tick(isDiskReadable: Bool, at now: Instant) {
        let snapshot = context.node.view
        guard let node = snapshot.node else { return }
        let (id, disk) = (node.session.node, disk.withLock { $0 })
        let recorded = HardwareProblems(node.records.hardwareProblems(of: id))
        let (before, monitor) = state.withLock { state in
            let current = state.sensors.flatMap { $0.foundAt.duration(to: now) < Self.searchInterval ? $0 : nil }
            let sensors = current ?? (board: BoardSensors(), foundAt: now)
            var monitor = state.monitor ?? HardwareMonitor(continuing: recorded.all)
            let before = monitor.problems
            monitor.update(sensors.board.read(), disk: disk, isDiskReadable: isDiskReadable, at: now)
            if node.health.cannotWrite, disk?.freeBytes ?? .max < context.telemetry.minFreeBytes {
                monitor.markCardFull(at: now)
            }
            state = State(monitor: monitor, sensors: sensors)
            return (before, monitor)
        }
        let problems = monitor.problems
        published.withLock { $0 = (monitor.state, problems) }
        report(problems.all, after: before.all, node: snapshot.configuration.node.name)
        // A node's first record gives its records an origin, which has to be that of its peers.
        if problems != recorded, node.siteAccess != .awaitingPeers {
            context.changes.post { $0.write(problems, to: .hardware(of: id)) }
        }
    }

    /// Writes this node's readings and problems. A sensor that doesn't exist has no metric.
    func writeMetrics(to page: inout MetricsPage) {
        let (hardware, problems) = published.withLock { $0 }
        func flag(_ condition: NodeVitals.Condition) -> Double? {
            condition == .unknown ? nil : condition == .now ? 1 : 0
        }
        let gauges: [(name: String, help: String, value: Double?)] = [
            ("bramble_temperature_celsius", "The processor's temperature.", hardware.temperatureCelsius),
            (
                "bramble_undervoltage", "Whether the voltage was too low in the last minute.",
                flag(hardware.undervoltage)
            ),
            ("bramble_throttled", "Whether the processor was slowed in the last minute.", flag(hardware.throttling)),
            ("bramble_card_size_bytes", "The size of the data's disk.", hardware.card.map { Double($0.totalBytes) }),
            ("bramble_card_free_bytes", "The free space on that disk.", hardware.card.map { Double($0.freeBytes) }),
            (
                "bramble_card_errors", "Its file system's errors since the last repair.",
                hardware.cardErrors.map { Double($0) }
            ),
        ]
        for (name, help, value) in gauges { if let value { page.addGauge(name, help, value) } }
        page.addFamily("bramble_hardware_problem", "gauge", "1 for each hardware problem that this node has.")
        for problem in HardwareProblem.allCases {
            let isPresent = problems.all.contains(problem)
            page.addSample("bramble_hardware_problem", ["kind": problem.rawValue], isPresent ? 1 : 0)
        }
    }

    private func report(_ problems: [HardwareProblem], after before: [HardwareProblem], node name: String) {
        for problem in problems where !before.contains(problem) {
            let text = "\(problem.summary(node: name)) \(problem.advice)"
            context.logger.warning("\(text)")
            context.events.record(.hardware, text, level: .warning)
        }
        for problem in before where !problems.contains(problem) {
            context.logger.notice("\(problem.resolution(node: name))")
            context.events.record(.hardware, problem.resolution(node: name), level: .info)
        }
    }
}
