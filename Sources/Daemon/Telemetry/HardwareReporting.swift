internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Telemetry

/// The hardware's part of the metrics.
enum HardwareReporting {
    /// Writes this node's readings and problems. A sensor that doesn't exist has no metric.
    static func writeMetrics(_ snapshot: DaemonState.Snapshot, to page: inout MetricsPage) {
        let hardware = snapshot.hardware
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
            let isPresent = snapshot.hardwareProblems.all.contains(problem)
            page.addSample("bramble_hardware_problem", ["kind": problem.rawValue], isPresent ? 1 : 0)
        }
    }
}
