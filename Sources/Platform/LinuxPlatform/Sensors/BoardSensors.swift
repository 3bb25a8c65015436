internal import Glibc

/// What the board's sensors show. Nil means that there is no such sensor, or that it can't be read.
public struct BoardReading: Hashable, Sendable {
    /// The temperature of the first thermal zone, in thousandths of a degree Celsius.
    public var millidegrees: Int?
    /// Whether that zone is the processor of a single-board computer, and not a sensor of a PC.
    public var isSystemOnChip = false
    /// Whether the voltage was too low within the last two seconds.
    public var hasVoltageAlarm: Bool?
    /// The Raspberry Pi firmware's flags, as `vcgencmd get_throttled` prints them.
    public var firmwareFlags: UInt32?

    /// Creates a reading without sensors.
    public init() {}
}

/// The sensors for temperature, undervoltage and throttling in sysfs. Reading them never waits for a disk.
public struct BoardSensors: Sendable {
    private let temperaturePath: String?
    private let isSystemOnChip: Bool
    private let voltageAlarmPath: String?
    private let firmwareFlagsPath: String?

    /// Looks for the sensors. A driver that is loaded later needs a new value.
    public init() {
        let zone = "/sys/class/thermal/thermal_zone0"
        let type = PseudoFile.firstLine(of: zone + "/type")
        temperaturePath = type == nil ? nil : zone + "/temp"
        isSystemOnChip = ["cpu-thermal", "cpu_thermal", "bcm2835_thermal", "soc-thermal"].contains(type ?? "")
        voltageAlarmPath = Self.entries(of: "/sys/class/hwmon")
            .first { PseudoFile.firstLine(of: $0 + "/name") == "rpi_volt" }.map { $0 + "/in0_lcrit_alarm" }
        firmwareFlagsPath = Self.entries(of: "/sys/bus/platform/drivers/raspberrypi-firmware")
            .map { $0 + "/get_throttled" }.first { access($0, R_OK) == 0 }
    }

    /// Reads all sensors.
    public func read() -> BoardReading {
        var reading = BoardReading()
        reading.millidegrees = temperaturePath.flatMap(PseudoFile.firstLine).flatMap { Int($0) }
        reading.isSystemOnChip = isSystemOnChip
        reading.hasVoltageAlarm = voltageAlarmPath.flatMap(PseudoFile.firstLine).flatMap { Int($0) }.map { $0 != 0 }
        reading.firmwareFlags = firmwareFlagsPath.flatMap(PseudoFile.firstLine).flatMap { UInt32($0, radix: 16) }
        return reading
    }

    private static func entries(of directory: String) -> [String] {
        Directory.names(in: directory).sorted().map { "\(directory)/\($0)" }
    }
}

/// The machine's memory.
public enum SystemMemory {
    /// Returns the size and what is available without swapping, in bytes; nil if they can't be read.
    public static func read() -> (total: UInt64, available: UInt64)? {
        let text = (try? PseudoFile.read("/proc/meminfo")) ?? ""
        let lines = text.utf8.split(separator: UInt8(ascii: "\n"), maxSplits: 8)
        func bytes(_ key: String) -> UInt64? {
            let fields = lines.first { $0.starts(with: key.utf8) }?.split(separator: UInt8(ascii: " "))
            let kibibytes = fields?.dropFirst().first.flatMap { UInt64(String(decoding: $0, as: UTF8.self)) }
            return kibibytes.map { $0 << 10 }
        }
        guard let total = bytes("MemTotal:"), let available = bytes("MemAvailable:") else { return nil }
        return (total, available)
    }
}

extension PseudoFile {
    /// Returns a file's first line; nil if it is empty or can't be read.
    static func firstLine(of path: String) -> String? {
        (try? read(path))?.split(separator: "\n", maxSplits: 1).first.map(String.init)
    }
}
