internal import NodeCore
internal import Settings
internal import Wire

/// The vitals that only a node itself knows.
struct VitalsSample: Hashable, Sendable {
    /// The maximum length of the version on the wire, in bytes.
    static let maxVersionLength = 64

    /// What the lights show; nil for a signal that only a newer version knows.
    var signal: Signal?
    /// Whether quiet hours keep the lights off.
    var isDark: Bool
    /// The software version.
    var version: String
    /// The time since the daemon started.
    var uptimeSeconds: UInt64
    /// The sensors' state.
    var hardware: HardwareState
    /// The machine's memory.
    var memory: NodeVitals.Space?

    /// Copies the sample into a node's entry of a report.
    func fill(_ vitals: inout NodeVitals) {
        vitals.lights = signal.map { LightsReport($0, isDark: isDark) }
        (vitals.version, vitals.uptimeSeconds, vitals.memory) = (version, uptimeSeconds, memory)
        vitals.temperatureCelsius = hardware.temperatureCelsius
        (vitals.undervoltage, vitals.throttling) = (hardware.undervoltage, hardware.throttling)
        (vitals.card, vitals.cardErrors) = (hardware.card, hardware.cardErrors)
    }
}

extension VitalsSample {
    /// Signals travel by name, because their numbers change when one is added.
    private static let signalsByName = Dictionary(SignalTable.rows.map { ($0.name, $0.signal) }) { first, _ in first }

    func write(to writer: inout ByteWriter) {
        writer.writeString(signal.map { SignalTable.row($0).name } ?? "")
        writer.writeInteger(UInt8(isDark ? 1 : 0))
        writer.writeString(version)
        writer.writeInteger(uptimeSeconds)
        writer.writeOptional(hardware.temperatureTenths) { $0.writeInteger(UInt16(bitPattern: $1)) }
        for condition in [hardware.undervoltage, hardware.throttling] { writer.writeString(condition.rawValue) }
        for space in [hardware.card, memory] {
            writer.writeOptional(space) { writer, space in
                writer.writeInteger(space.totalBytes)
                writer.writeInteger(space.freeBytes)
            }
        }
        writer.writeOptional(hardware.cardErrors) { $0.writeInteger($1) }
    }

    init(from reader: inout ByteReader) throws(DecodeError) {
        signal = Self.signalsByName[try reader.readString()]
        isDark = try reader.readInteger(UInt8.self) != 0
        version = try reader.readString().printable(maxLength: Self.maxVersionLength)
        uptimeSeconds = try reader.readCounter()
        hardware = HardwareState()
        hardware.temperatureTenths = try reader.readOptional { (reader) throws(DecodeError) in
            Int16(bitPattern: try reader.readInteger())
        }
        hardware.undervoltage = NodeVitals.Condition(rawValue: try reader.readString()) ?? .unknown
        hardware.throttling = NodeVitals.Condition(rawValue: try reader.readString()) ?? .unknown
        hardware.card = try reader.readOptional(Self.readSpace)
        memory = try reader.readOptional(Self.readSpace)
        hardware.cardErrors = try reader.readOptional { (reader) throws(DecodeError) in
            try reader.readInteger(UInt32.self)
        }
    }

    private static func readSpace(_ reader: inout ByteReader) throws(DecodeError) -> NodeVitals.Space {
        NodeVitals.Space(totalBytes: try reader.readInteger(), freeBytes: try reader.readInteger())
    }
}

extension String {
    /// Returns the text with control characters escaped, cut to `maxLength` bytes between two Unicode scalars.
    func printable(maxLength: Int) -> String {
        var scalars = TerminalText.escape(String(unicodeScalars.prefix(maxLength))).unicodeScalars
        var length = String(scalars).utf8.count
        while length > maxLength { length -= UTF8.width(scalars.removeLast()) }
        return String(scalars)
    }
}
