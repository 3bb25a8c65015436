internal import ClusterState
internal import ControlAPI
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Synchronization
internal import Telemetry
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
    private let daemonState: DaemonState
    private let mailbox: Mailbox
    private let logger: Logger

    init(dataDirectory: String, daemonState: DaemonState, mailbox: Mailbox, logger: Logger) {
        diskSensor = DiskSensor(directory: dataDirectory)
        (self.daemonState, self.mailbox, self.logger) = (daemonState, mailbox, logger)
    }

    /// Reads the disk's state. A failing card may block the caller.
    func readDisk() {
        let reading = diskSensor.read()
        disk.withLock { $0 = reading }
    }

    /// Reads the other sensors and publishes all changes. Call it about once a second, because the kernel resets the
    /// voltage alarm after two.
    func tick(isDiskReadable: Bool, at now: Instant) {
        let snapshot = daemonState.snapshot
        guard let node = snapshot.node else { return }
        let (id, disk) = (node.session.node, disk.withLock { $0 })
        let recorded = HardwareProblems(node.records.hardwareProblems(of: id))
        let (before, monitor) = state.withLock { state in
            let current = state.sensors.flatMap { $0.foundAt.duration(to: now) < Self.searchInterval ? $0 : nil }
            let sensors = current ?? (board: BoardSensors(), foundAt: now)
            var monitor = state.monitor ?? HardwareMonitor(continuing: recorded.all)
            let before = monitor.problems
            monitor.update(sensors.board.read(), disk: disk, isDiskReadable: isDiskReadable, at: now)
            if node.health.cannotWrite, disk?.freeBytes ?? .max < StoreProbe.minFreeBytes {
                monitor.markCardFull(at: now)
            }
            state = State(monitor: monitor, sensors: sensors)
            return (before, monitor)
        }
        let problems = monitor.problems
        if monitor.state != snapshot.hardware || problems != snapshot.hardwareProblems {
            daemonState.update { ($0.hardware, $0.hardwareProblems) = (monitor.state, problems) }
        }
        report(problems.all, after: before.all, node: snapshot.configuration.node.name)
        // A node's first record gives its records an origin, which has to be that of its peers.
        if problems != recorded, node.siteAccess != .awaitingPeers {
            mailbox.post(.updateRecords { $0.write(problems, to: .hardware(of: id)) })
        }
    }

    private func report(_ problems: [HardwareProblem], after before: [HardwareProblem], node name: String) {
        for problem in problems where !before.contains(problem) {
            let text = "\(problem.summary(node: name)) \(problem.advice)"
            logger.warning("\(text)")
            daemonState.events.record(.hardware, text, level: .warning)
        }
        for problem in before where !problems.contains(problem) {
            logger.notice("\(problem.resolution(node: name))")
            daemonState.events.record(.hardware, problem.resolution(node: name))
        }
    }
}
